// What a fault is: whom it hurts, how it is seen, how it is healed. Each has a file of its own.

import type { Random } from "@odradek/base";
import { type Admin, unwrap } from "@odradek/client";
import type { RackedCluster, Surroundings } from "./clusters/racked_cluster.ts";
import { passesTarget } from "../../harness/verdicts.ts";

export interface Fault {
  readonly surroundings?: Surroundings;
  /** For so long at most may any partition take nothing, ms. */
  readonly unavailableMsMax: number;
  /** Absent: from the fault on. `heal`: while it lasts nobody can serve. */
  readonly countedFrom?: "heal";
  /** Resolves when it hurts. */
  begin(scene: Scene): Promise<Wound>;
}

export interface Scene {
  readonly cluster: RackedCluster;
  readonly admin: Admin;
  readonly topic: string;
  readonly random: Random;
  readonly durationMs: number;
}

export interface Wound {
  /** Who suffers, and what from. */
  readonly what: string;
  /** Before it is healed: what is not as it must be while it hurts. */
  problems?(): Promise<string[]>;
  heal(): Promise<void>;
}

export interface Led {
  readonly partition: number;
  readonly leader: number;
  /** With the leader. */
  readonly inSync: readonly number[];
}

export async function ledPartitions(
  { admin, topic }: Pick<Scene, "admin" | "topic">,
): Promise<Led[]> {
  const { partitions } = unwrap((await admin.describeTopics([topic])).get(topic));
  return partitions.map(({ leader = -1, inSyncReplicas }, partition) => (
    { partition, leader, inSync: inSyncReplicas }
  ));
}

/** Any, by the run's seed. */
export async function someLed(scene: Scene): Promise<Led> {
  const all = await ledPartitions(scene);
  return all[scene.random.below(all.length)] as Led;
}

export async function activeController({ admin }: Pick<Scene, "admin">): Promise<number> {
  return (await admin.describeQuorum()).leaderId;
}

/** Whether a broker still leads something. */
export async function stillLeads(scene: Scene, broker: number): Promise<string[]> {
  const led = (await ledPartitions(scene)).filter(({ leader }) => leader === broker);
  if (passesTarget("failover within the fault's duration", led.length === 0)) return [];
  return led.map(({ partition }) => `broker ${broker} still leads partition ${partition}`);
}
