// `--cluster --power`: short seeds with default flushing, in which any set of nodes loses power
// again and again, under producers, transactions and a consumer group.

import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { between } from "../workload/chances.ts";
import { isOf } from "./faults.ts";
import { type FocusContext, GENERAL, type Profile } from "./profiles.ts";
import { simulateCluster } from "./simulation.ts";

/** A start makes about this many file operations. */
const RECOVERY_OPERATIONS = 400;
const REACTORS = 3;

const POWER: Profile = {
  ...GENERAL,
  extent: { faultsMs: 75_000, least: { faults: 5, acknowledged: 50, leaderChanges: 1 } },
  clients: { producer: 2, consumer: 0, near: 0, member: 1, mover: 1, worker: 0 },
  topics: 2,
  hasCompaction: false,
  isSynced: true,
  tieredTopics: () => [],
  focus: cutPower,
  covered: ["power losses", "leader changes", "logs cut back", "transactions committed"],
};

export function simulatePowerLosses(seed: number, options?: SeedOptions): Promise<Outcome> {
  const reactors = options?.reactors ?? REACTORS;
  return simulateCluster(seed, { ...options, reactors, profile: POWER });
}

async function cutPower(context: FocusContext): Promise<void> {
  const { faults, machines, random } = context;
  if (random.below(4) === 0) await diverge(context);
  // Every nonempty set of nodes can occur, and half of the sets have all of them.
  const all = 2 ** machines.length - 1;
  const set = random.below(2) === 0 ? all : between(random, 1, all);
  for (const machine of machines.filter((_, i) => (set >> i) % 2 === 1)) {
    faults.crash(machine, "power loss");
    if (random.below(4) > 0) continue;
    machine.crashAfter(between(random, 1, RECOVERY_OPERATIONS), "power loss");
  }
  await faults.rest(between(random, 2000, 10_000));
}

/** Cuts a node off from the others but not from its clients, so that it has to truncate later. */
async function diverge({ faults, machines, random }: FocusContext): Promise<void> {
  const victim = faults.some();
  const isVictim = isOf(victim);
  const isNode = (name: string): boolean => machines.some((machine) => isOf(machine)(name));
  faults.noted(victim.name, "is cut off from the other nodes");
  faults.cutWays((from, to) => isNode(from) && isNode(to) && isVictim(from) !== isVictim(to));
  await faults.rest(between(random, 10_000, 12_000));
  faults.repairLinks();
  await faults.rest(random.below(4000));
}
