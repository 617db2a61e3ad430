// Two linked clusters, whose administrator runs any mirroring command at any time, but never with
// a flag that allows a loss. No command and no link may delete the last copy of a record,
// or make a group skip one without a warning.

import { reason } from "@odradek/base";
import { Site } from "../mirroring/site.ts";
import { REACTORS } from "../node/properties.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { oneOf } from "../workload/chances.ts";
import { runToEnd } from "../world/run_to_end.ts";
import { World } from "../world/world.ts";
import { Administrator } from "./administrator.ts";
import { assertNoCycle, assertNoneLost, assertTrueHealth } from "./checks.ts";
import { LOCAL_GROUPS, Readers } from "./readers.ts";
import { PARTITIONS, TOPICS, Writers } from "./writers.ts";

const SEED_MS_MAX = 3_600_000;
const ACTIONS = 7;

export async function simulateSwitches(seed: number, options: SeedOptions = {}): Promise<Outcome> {
  const world = new World(seed, options.print);
  const random = world.chance();
  const siteOf = (name: "a" | "b"): Site => {
    const settings = { "odradek.reactors": options.reactors ?? oneOf(random, REACTORS) };
    return new Site(world, name, { brokers: oneOf(random, [1, 1, 3]), settings });
  };
  const sites = [siteOf("a"), siteOf("b")] as const;
  const [a, b] = sites;
  const readers = new Readers(sites);
  const administrator = new Administrator(sites, (message) => readers.warn(message));
  const counts = { faults: ACTIONS, powerLosses: 0, acknowledged: 0, read: 0 };
  let checker = "progress";
  const check = async ({ acknowledged }: Writers): Promise<void> => {
    await Promise.all([a.inSync(), b.inSync()]);
    const expected = acknowledged.difference(administrator.purged);
    [counts.acknowledged, counts.read] = [acknowledged.size, counts.read + expected.size];
    checker = "last_copy";
    await a.eventually(() => assertNoneLost(sites, expected));
    checker = "true_health";
    await a.eventually(() => assertTrueHealth(a, b).then(() => assertTrueHealth(b, a)));
    checker = "skipped_records";
    await a.eventually(() => readers.assertNoneSkipped());
    checker = "no_cycle";
    await a.eventually(() => assertNoCycle(sites));
    checker = "progress";
  };
  const run = async (): Promise<void> => {
    await Promise.all([a.serving(), b.serving()]);
    for (const [name, configs] of Object.entries(TOPICS))
      await a.createTopic(name, configs, PARTITIONS);
    await b.eventually(() => b.mirror(a, { excludedGroupPattern: LOCAL_GROUPS }));
    const writers = new Writers(sites);
    await a.pass(8000);
    for (let i = 0; i < ACTIONS; i++) {
      writers.isIdle = random.below(4) === 0;
      await administrator.act();
      await check(writers);
    }
    await Promise.all([writers.stop(), readers.stop()]);
    await check(writers);
  };
  const fail = (cause: unknown): void => world.fail(checker, reason(cause));
  world.clock.schedule(SEED_MS_MAX, () => fail("Timed out"));
  await runToEnd(world, () => run().catch(fail));
  const { violation, clock } = world;
  const starts = sites
    .flatMap(({ nodes }) => nodes.machines)
    .reduce((sum, one) => sum + one.starts, 0);
  const failure = violation && { checker: violation.checker, message: violation.message };
  const coverage: Record<string, number> = { ...administrator.coverage, commit: readers.commits };
  counts.powerLosses = coverage["power loss"] ?? 0;
  return { seed, simulatedMs: clock.monotonic(), ...counts, starts, coverage, failure };
}
