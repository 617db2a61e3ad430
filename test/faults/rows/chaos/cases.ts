// The single faults of docs/internals/chaos.md, with their time limits.

import { outOfSync } from "../../checks/replicas.ts";
import {
  BROKERS,
  CONTROLLERS,
  type Equipment,
  leaderRack,
  type RackedSite,
} from "../../deployments/racked.ts";
import { flipBitOfLeader, tearTails } from "../../faults/damage.ts";
import { fillVolume } from "../../faults/disks.ts";
import type { Fault } from "../../faults/fault.ts";
import { cut, slowNetwork } from "../../faults/network.ts";
import { kill, stopCleanly, suspend, type VictimCheck } from "../../faults/processes.ts";
import { blockReactor, slowSyncs } from "../../faults/slow_calls.ts";
import {
  activeController,
  activeControllerOf,
  allNodes,
  leader,
  node,
  stillLed,
} from "../../faults/victims.ts";
import type { Limits } from "./timing.ts";

export interface ChaosCase extends Limits {
  readonly equipment?: Equipment;
  fault(durationMs: number): Fault<RackedSite>;
}

export const IN_SYNC_MS_MAX = 60_000;
/** A broker session of 9 s, and a client's request timeout. */
const SESSION_FAILOVER_MS = 14_000;
/** If the active controller is in the rack, its successor first grants every broker a session. */
const ISOLATION = { equipment: { links: true }, unavailableMsMax: 17_000 };
const FULL_BROKER = 2;

const stillActive: VictimCheck = async (_, { site, ids }) =>
  ids.includes(await activeControllerOf(site)) ? ["no other controller is active"] : [];

/** The brokers first, and the active controller last. */
const rollingRestart: Fault<RackedSite> = async (run) => {
  const site = run.deployment;
  const active = await activeControllerOf(site);
  const late: string[] = [];
  for (const id of [...BROKERS, ...CONTROLLERS.filter((other) => other !== active), active]) {
    await stopCleanly(run, site, id);
    await site.nodes.start(id);
    late.push(...(await outOfSync(site, run.topics, IN_SYNC_MS_MAX)));
  }
  return { what: "every node restarted", check: async () => late, heal: async () => undefined };
};

/** The repair includes a restart. */
const diskFull: Fault<RackedSite> = async (run) => {
  const { nodes } = run.deployment;
  const full = await fillVolume(node(FULL_BROKER))(run);
  return {
    ...full,
    check: async () => stillLed(run, await node(FULL_BROKER)(run)),
    async heal() {
      await full.heal();
      await nodes.stop(FULL_BROKER);
      await nodes.start(FULL_BROKER);
    },
  };
};

export const CASES: Readonly<Record<string, ChaosCase>> = {
  "kill-leader": { unavailableMsMax: 3000, fault: () => kill(leader(), stillLed) },
  "kill-controller": { unavailableMsMax: 1000, fault: () => kill(activeController(), stillActive) },
  "pause-leader": { unavailableMsMax: SESSION_FAILOVER_MS, fault: () => suspend(leader()) },
  "rolling-restart": { unavailableMsMax: 3000, fault: () => rollingRestart },
  isolate: { ...ISOLATION, fault: () => cut(leaderRack) },
  "isolate-one-way": { ...ISOLATION, fault: () => cut(leaderRack, { isOneWay: true }) },
  // A client that waits for the old leader cannot learn of the new one before the repair.
  "split-brain": {
    equipment: { links: true },
    unavailableMsMax: 15_000,
    countedFrom: "heal",
    fault: () => cut(leaderRack, { from: "nodes" }),
  },
  "slow-network": {
    equipment: { proxies: true },
    unavailableMsMax: 3000,
    fault: () => slowNetwork({ delayMs: 50, bytesPerSecond: 1_000_000, lostShare: 0.01 }),
  },
  "disk-full": {
    equipment: { smallVolumeOf: FULL_BROKER },
    unavailableMsMax: 5000,
    fault: () => diskFull,
  },
  "slow-fsync": { unavailableMsMax: 1000, fault: () => slowSyncs(leader(), 1000) },
  "torn-tail": { unavailableMsMax: 3000, fault: () => tearTails(leader()) },
  "bit-flip": { unavailableMsMax: 5000, fault: () => flipBitOfLeader },
  "block-reactor": {
    unavailableMsMax: SESSION_FAILOVER_MS,
    fault: (durationMs) => blockReactor(leader(), durationMs),
  },
  "rack-down": { unavailableMsMax: 4000, fault: () => kill(leaderRack, stillLed) },
  "all-down": { unavailableMsMax: 15_000, countedFrom: "heal", fault: () => kill(allNodes()) },
};
