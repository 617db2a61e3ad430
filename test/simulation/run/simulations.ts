// The simulations that there are, by their flag.

import { CLIENT_BUGS } from "../client/planted_bugs.ts";
import { GROUP_BUGS } from "../groups/planted_bugs.ts";
import { HISTORY_BUGS } from "../histories/planted_bugs.ts";
import { SWITCH_BUGS } from "../switches/planted_bugs.ts";
import { MIRROR_BUGS } from "../mirroring/planted_bugs.ts";
import type { PlantedBug } from "../planted/planted_bug.ts";
import {
  BACKUP_BUGS,
  CLUSTER_BUGS,
  CLUSTER_TERMS,
  CONTROLLER_BUGS,
  DURABILITY_BUGS,
  NODE_BUGS,
  RAFT_BUGS,
  REACTOR_BUGS,
  RING_BUGS,
  TIERING_BUGS,
  TRANSACTION_BUGS,
  UPKEEP_BUGS,
} from "../planted/mod.ts";
import { JOB_BUGS } from "../delays/planted_bugs.ts";
import { QUEUE_BUGS } from "../queues/planted_bugs.ts";
import { START_BUGS } from "../starts/planted_bugs.ts";
import { STREAMS_BUGS } from "../streams/planted_bugs.ts";
import type { Outcome, SeedOptions } from "./outcome.ts";

export type Simulate = (seed: number, options?: SeedOptions) => Promise<Outcome>;

export interface Simulation {
  /** Of the code under test too: not before a bug is planted in it. */
  readonly load: () => Promise<Simulate>;
  readonly planted: readonly PlantedBug[];
  /** Terms on which its clients are promised less: what they cost must be seen as well. */
  readonly terms?: readonly PlantedBug[];
  /** In which each of them must be caught, unless the command line says otherwise. */
  readonly plantedSeeds: number;
  /** Its nodes may have several reactors. */
  readonly hasReactors?: true;
}

const ALL_CLUSTER_BUGS = [
  ...CLUSTER_BUGS,
  ...DURABILITY_BUGS,
  ...REACTOR_BUGS,
  ...TRANSACTION_BUGS,
  ...UPKEEP_BUGS,
];

export const SIMULATIONS = {
  node: {
    load: async () => (await import("../node/simulation.ts")).simulateNode,
    planted: NODE_BUGS,
    plantedSeeds: 20,
    hasReactors: true,
  },
  raft: {
    load: async () => (await import("../raft/simulation.ts")).simulateRaft,
    planted: RAFT_BUGS,
    plantedSeeds: 4000,
  },
  ring: {
    load: async () => (await import("../ring/simulation.ts")).simulateRing,
    planted: RING_BUGS,
    plantedSeeds: 2000,
  },
  controllers: {
    load: async () => (await import("../controllers/simulation.ts")).simulateControllers,
    planted: CONTROLLER_BUGS,
    plantedSeeds: 40,
  },
  cluster: {
    load: async () => (await import("../cluster/simulation.ts")).simulateCluster,
    planted: ALL_CLUSTER_BUGS.filter(({ plantedIn }) => plantedIn === undefined),
    terms: CLUSTER_TERMS,
    plantedSeeds: 100,
    hasReactors: true,
  },
  "cluster --focused": {
    load: async () => (await import("../cluster/focused.ts")).simulateFocusedCluster,
    planted: ALL_CLUSTER_BUGS.filter(({ plantedIn }) => plantedIn === "focused"),
    plantedSeeds: 200,
    hasReactors: true,
  },
  "cluster --power": {
    load: async () => (await import("../cluster/power.ts")).simulatePowerLosses,
    planted: ALL_CLUSTER_BUGS.filter(({ plantedIn }) => plantedIn === "power"),
    plantedSeeds: 200,
    hasReactors: true,
  },
  "cluster --tiered": {
    load: async () => (await import("../cluster/simulation.ts")).simulateTieredCluster,
    planted: TIERING_BUGS,
    plantedSeeds: 200,
    hasReactors: true,
  },
  "cluster --backup": {
    load: async () => (await import("../cluster/simulation.ts")).simulateBackups,
    planted: BACKUP_BUGS,
    plantedSeeds: 100,
    hasReactors: true,
  },
  upkeep: {
    load: async () => (await import("../administration/simulation.ts")).simulateUpkeep,
    planted: ALL_CLUSTER_BUGS.filter(({ plantedIn }) => plantedIn === "upkeep"),
    plantedSeeds: 20,
  },
  mirroring: {
    load: async () => (await import("../mirroring/simulation.ts")).simulateMirroring,
    planted: MIRROR_BUGS,
    plantedSeeds: 20,
    hasReactors: true,
  },
  switches: {
    load: async () => (await import("../switches/simulation.ts")).simulateSwitches,
    planted: SWITCH_BUGS,
    plantedSeeds: 200,
    hasReactors: true,
  },
  histories: {
    load: async () => (await import("../histories/simulation.ts")).simulateHistories,
    planted: HISTORY_BUGS,
    plantedSeeds: 20,
    hasReactors: true,
  },
  starts: {
    load: async () => (await import("../starts/simulation.ts")).simulateStarts,
    planted: START_BUGS,
    plantedSeeds: 200,
  },
  client: {
    load: async () => (await import("../client/simulation.ts")).simulateClient,
    planted: CLIENT_BUGS,
    plantedSeeds: 200,
  },
  groups: {
    load: async () => (await import("../groups/simulation.ts")).simulateGroups,
    planted: GROUP_BUGS,
    plantedSeeds: 200,
    hasReactors: true,
  },
  queues: {
    load: async () => (await import("../queues/simulation.ts")).simulateQueues,
    planted: QUEUE_BUGS,
    plantedSeeds: 200,
    hasReactors: true,
  },
  delays: {
    load: async () => (await import("../delays/simulation.ts")).simulateJobs,
    planted: JOB_BUGS,
    plantedSeeds: 20,
    hasReactors: true,
  },
  streams: {
    load: async () => (await import("../streams/simulation.ts")).simulateStreams,
    planted: STREAMS_BUGS,
    plantedSeeds: 100,
  },
} as const satisfies Readonly<Record<string, Simulation>>;

export type SimulationName = keyof typeof SIMULATIONS;

/** Everything that can be planted. */
export function plantable(name: SimulationName): readonly PlantedBug[] {
  const { planted, terms = [] }: Simulation = SIMULATIONS[name];
  return [...planted, ...terms];
}

export function isSimulation(name: string): name is SimulationName {
  return Object.hasOwn(SIMULATIONS, name);
}
