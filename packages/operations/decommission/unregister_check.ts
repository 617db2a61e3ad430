// What unregistering a broker would strand. It needs fewer permissions than a snapshot.

import type { Admin, DescribedPartition } from "@odradek/client";
import { BrokerRefused } from "@odradek/client/refused";

export interface StrandedReplicas {
  /** The partitions that have a replica on the broker, as `topic-0`. */
  readonly partitions: readonly string[];
  /** Those whose records no other registered broker is known to have. */
  readonly lastReplicas: readonly string[];
  /** Whether the broker is registered and not fenced. */
  readonly isRunning: boolean;
}

export async function strandedReplicas(admin: Admin, id: number): Promise<StrandedReplicas> {
  const topics = (await admin.listTopics())
    .filter(({ partitions }) => partitions.some(({ replicas }) => replicas.includes(id)))
    .map(({ name }) => name);
  const { nodes } = await admin.describeCluster({ includeFenced: true });
  const others = new Set(nodes.map((node) => node.id).filter((other) => other !== id));
  const [partitions, lastReplicas]: [string[], string[]] = [[], []];
  for (const [topic, described] of await admin.describeTopics(topics)) {
    if (described instanceof BrokerRefused) continue;
    for (const one of described.partitions.filter(({ replicas }) => replicas.includes(id))) {
      const name = `${topic}-${one.partition}`;
      partitions.push(name);
      const complete = completeReplicas(one);
      const candidates = complete.includes(id) ? complete : one.replicas;
      if (!candidates.some((other) => others.has(other))) lastReplicas.push(name);
    }
  }
  const isRunning = nodes.some((node) => node.id === id && !node.isFenced);
  return { partitions, lastReplicas, isRunning };
}

/** The replicas that have all committed records. */
function completeReplicas(partition: DescribedPartition): readonly number[] {
  const { inSyncReplicas, eligibleLeaderReplicas = [], lastKnownEligible = [] } = partition;
  const known = [...inSyncReplicas, ...eligibleLeaderReplicas];
  return known.length > 0 ? known : lastKnownEligible;
}
