// A cluster with backups, a tiered topic and a mirror, whose administrator gives it other histories
// with the same ids. Every point that verifies must restore what its cluster had when it began.

import { reason } from "@odradek/base";
import { SimulatedBucket } from "@odradek/tiered/testing/simulated_bucket";
import { Site, WITH_STORE } from "../mirroring/site.ts";
import { REACTORS } from "../node/properties.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { oneOf } from "../workload/chances.ts";
import { runToEnd } from "../world/run_to_end.ts";
import { World } from "../world/world.ts";
import { Administrator } from "./administrator.ts";
import { Deployment } from "./deployment.ts";
import { MIRRORED, PLAIN, TIERED } from "./history.ts";
import { PARTITION_TIMEOUT_MS, Points } from "./points.ts";

const SEED_MS_MAX = 3_600_000;
const ACTIONS = 5;
const KEPT = { "retention.ms": "-1", "internal.segment.bytes": "600" };
const REMOTE = { ...KEPT, "remote.storage.enable": "true", "local.retention.bytes": "1" };

export async function simulateHistories(seed: number, options: SeedOptions = {}): Promise<Outcome> {
  const world = new World(seed, options.print);
  const random = world.chance();
  const bucket = new SimulatedBucket({ clock: world.clock, random: world.chance() });
  const settings = {
    ...WITH_STORE,
    "odradek.reactors": options.reactors ?? oneOf(random, REACTORS),
    "odradek.backup.retention.ms": -1,
    "odradek.backup.partition.timeout.ms": PARTITION_TIMEOUT_MS,
    "odradek.tiered.delete.delay.ms": 1000,
    "log.retention.check.interval.ms": 1000,
  };
  const brokers = oneOf(random, [1, 1, 3]);
  const primary = new Deployment(new Site(world, "a"), "primary");
  const own = new Deployment(new Site(world, "b", { brokers, settings, bucket }), "original");
  const points = new Points(bucket, primary.site);
  const administrator = new Administrator({ primary, own, bucket, points });
  const run = async (): Promise<void> => {
    await Promise.all([primary.site.serving(), own.site.serving()]);
    await primary.site.createTopic(MIRRORED, { "retention.ms": "-1" });
    await own.site.createTopic(PLAIN, oneOf(random, [KEPT, { "retention.ms": "-1" }]));
    await own.site.createTopic(TIERED, REMOTE);
    await own.site.mirror(primary.site, { topicPattern: MIRRORED });
    await administrator.produce();
    await administrator.backUp();
    for (let i = 0; i < ACTIONS; i++) await administrator.act();
    await administrator.finish();
  };
  const fail = (cause: unknown): void => world.fail(administrator.checker, reason(cause));
  world.clock.schedule(SEED_MS_MAX, () => fail("Timed out"));
  await runToEnd(world, () => run().catch(fail));
  const { violation, clock } = world;
  return {
    seed,
    simulatedMs: clock.monotonic(),
    faults: ACTIONS,
    powerLosses: 0,
    acknowledged: primary.acknowledged + own.acknowledged,
    read: points.read,
    starts: own.site.nodes.machines.reduce((sum, one) => sum + one.starts, 0),
    coverage: administrator.coverage,
    failure: violation && { checker: violation.checker, message: violation.message },
  };
}
