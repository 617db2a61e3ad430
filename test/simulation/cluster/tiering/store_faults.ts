// Faults of the bucket and of the storage services, which occur beside those of nodes and network.

import type { Random } from "@odradek/base";
import type { BucketFaults } from "@odradek/tiered/testing/simulated_bucket";
import { between, oneOf, weighted } from "../../workload/chances.ts";
import type { Covered } from "../coverage.ts";
import type { TieringContext } from "./context.ts";
import { HEALTHY } from "./store.ts";

const PAUSE_MS_MAX = 25_000;
const DURATION_MS_MAX = 15_000;
/** The longest time from the failure of a write to its effect. */
export const LATE_MS_MAX = 8000;

export async function disturbStore(context: TieringContext): Promise<void> {
  const { world, faults, store, coverage } = context;
  const random = world.chance();
  while (await faults.rest(random.below(PAUSE_MS_MAX))) {
    const [event, chosen] = anyFault(random);
    const ms = between(random, 500, DURATION_MS_MAX);
    coverage.count(event);
    faults.noted("store", `${JSON.stringify(chosen)} for ${ms} ms`);
    store.bucket.faults = { ...HEALTHY, ...chosen };
    if ((await faults.rest(ms / 2)) && random.below(2) === 0) {
      restartStorage(context, faults.some().name);
    }
    await faults.rest(ms / 2);
    store.bucket.faults = HEALTHY;
  }
}

export function restartStorage({ faults, store, coverage }: TieringContext, node: string): void {
  coverage.count("storage restarts");
  faults.noted(node, "the storage service restarts");
  store.restartService(node);
}

function anyFault(random: Random): [Covered, BucketFaults] {
  const rate = (): number => oneOf(random, [0, 0.05, 0.2]);
  const errors = { errorRate: rate(), lostResponseRate: rate(), corruptReadRate: rate() };
  return weighted<[Covered, BucketFaults]>(random, [
    [1, ["store outages", { isDown: true }]],
    [1, ["slow stores", { jitterMs: oneOf(random, [300, 3000]) }]],
    [2, ["unreliable stores", { ...errors, latePutRate: 0.2, lateMsMax: LATE_MS_MAX }]],
  ]);
}
