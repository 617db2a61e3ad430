// `--cluster --focused`: short seeds, each of which repeats one fault that a general seed meets
// only once or never. The seed's remainder selects the fault.

import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { between, oneOf } from "../workload/chances.ts";
import { isOf } from "./faults.ts";
import { cutWhileJoining, loseWhileJoining } from "./moments/joining.ts";
import { fillDisk } from "./outages/disks.ts";
import type { Node } from "./outages/outage.ts";
import { stallThread } from "./outages/outages.ts";
import { duplicatePartition, wipeVolumes } from "./outages/volumes.ts";
import { type FocusContext, GENERAL, type Profile } from "./profiles.ts";
import { simulateCluster } from "./simulation.ts";

const NO_CLIENTS = { producer: 0, consumer: 0, near: 0, member: 0, mover: 0, worker: 0 };

const SHORT: Profile = {
  ...GENERAL,
  extent: { faultsMs: 150_000, least: { faults: 1, acknowledged: 50, leaderChanges: 0 } },
  clients: { ...NO_CLIENTS, producer: 2 },
  topics: 2,
  hasCompaction: false,
  tieredTopics: () => [],
  covered: [],
};

const FOCUSES: readonly Partial<Profile>[] = [
  { focus: ({ outages }) => outages.isolate(fillDisk) },
  { focus: ({ outages }) => outages.isolate(stallThread) },
  { focus: ({ outages }) => outages.isolate(duplicatePartition) },
  { focus: ({ outages }) => outages.isolate(wipeVolumes) },
  { focus: (context) => cutWhileJoining(context.machines, context) },
  { focus: (context) => loseWhileJoining(context.machines, context) },
  { focus: interruptTransaction, clients: { ...NO_CLIENTS, producer: 1, mover: 3 } },
  { focus: isolateWorker, clients: { ...NO_CLIENTS, producer: 2, worker: 2 } },
  {
    focus: killGroupCoordinator,
    clients: { ...NO_CLIENTS, producer: 2, member: 2 },
    auditPauseMsMax: 300,
  },
  { focus: killRarely, hasCompaction: true },
];

/** A fault waits this long for the write that it is to follow. */
const WRITE_WAIT_MS = 10_000;

export function simulateFocusedCluster(seed: number, options?: SeedOptions): Promise<Outcome> {
  const profile = { ...SHORT, ...FOCUSES[seed % FOCUSES.length] };
  return simulateCluster(seed, { ...options, profile });
}

/** Hits the coordinator, or another node, between two steps of a transaction. */
async function interruptTransaction(context: FocusContext): Promise<void> {
  const { faults, random, machines } = context;
  const coordinator = await afterWrite(context, "__transaction_state");
  if (coordinator === undefined) return;
  if (random.below(4) > 0) return faults.crash(oneOf(random, [coordinator, ...machines]), "kill");
  const isVictim = isOf(coordinator);
  faults.noted(coordinator.name, "is cut off during a transaction");
  faults.cutWays((from, to) => isVictim(from) !== isVictim(to), [coordinator]);
  await faults.rest(between(random, 10_000, 16_000));
  faults.repairLinks();
}

/** Cuts a worker off within its transaction, often for longer than its session. */
async function isolateWorker(context: FocusContext): Promise<void> {
  const { faults, random } = context;
  const topic = oneOf(random, ["outputs", "__consumer_offsets"]);
  if ((await afterWrite(context, topic)) === undefined) return;
  const worker = `worker-${between(random, 1, 2)}.`;
  faults.noted(worker, "is cut off during a transaction");
  faults.cutWays((from, to) => from.startsWith(worker) || to.startsWith(worker), []);
  await faults.rest(between(random, 4000, 18_000));
  faults.repairLinks();
}

/** The next coordinator has the last commit, but does not know yet that it is committed. */
async function killGroupCoordinator(context: FocusContext): Promise<void> {
  const { faults, random, machines } = context;
  const coordinator = await afterWrite(context, "__consumer_offsets");
  if (coordinator === undefined) return;
  faults.crash(coordinator, "kill");
  // Without its remaining follower, the next coordinator cannot advance its high watermark.
  if (await faults.rest(random.below(600))) faults.crash(oneOf(random, machines), "kill");
  await faults.rest(5000);
}

/** Leaves most of the time to the administrator, whose changes race with retention. */
async function killRarely({ faults }: FocusContext): Promise<void> {
  if (await faults.rest(60_000)) faults.crash(faults.some(), "kill");
}

/**
 * Resolves a few milliseconds after the next write to a topic, with the node that made it. If none
 * comes in time, it picks any node.
 */
async function afterWrite(context: FocusContext, topic: string): Promise<Node | undefined> {
  const { machines, faults, random } = context;
  const written = Promise.withResolvers<Node>();
  const removals = machines.map((machine) => {
    const watcher = {
      operation(name: string, path: string): void {
        if (name === "write" && path.includes(`/${topic}-`)) written.resolve(machine);
      },
    };
    machine.watchers.push(watcher);
    return () => machine.watchers.splice(machine.watchers.indexOf(watcher), 1);
  });
  const timeout = faults.rest(WRITE_WAIT_MS).then(() => faults.some());
  const writer = await Promise.race([written.promise, timeout]);
  for (const remove of removals) remove();
  return (await faults.rest(random.below(20))) ? writer : undefined;
}
