// Finds where a member begins to read the partitions that it got: where the group has come to, or
// as the program has subscribed to the topic.

import { keyOf, type TopicPartition } from "@odradek/base";
import {
  askOffsets,
  type Connections,
  type Coordinator,
  fetchOffsets,
  type IsolationLevel,
  OFFSET_TIMES,
  type StartOffset,
} from "@odradek/client/internal";

export interface StartsOptions {
  readonly cluster: Connections;
  readonly coordinator: Coordinator;
  readonly isolationLevel: IsolationLevel;
  readonly resetOf: (which: TopicPartition) => "earliest" | "latest";
  readonly signal: AbortSignal;
}

export interface PartitionStart extends TopicPartition {
  readonly start: StartOffset;
  /** The leader epoch of the previous record; -1 if unknown. */
  readonly leaderEpoch: number;
  /** Whether it begins at its end, since the group has no offset of it. */
  readonly isNew: boolean;
}

export async function startsOf(
  partitions: readonly TopicPartition[],
  { cluster, coordinator, isolationLevel, resetOf, signal }: StartsOptions,
): Promise<PartitionStart[]> {
  if (partitions.length === 0) return [];
  const fetching = () => fetchOffsets(coordinator, partitions, { requireStable: true });
  const committed = await coordinator.persist(fetching, { signal });
  const known = new Map(committed.map((one) => [keyOf(one), one]));
  const others = partitions.filter((which) => !known.has(keyOf(which)));
  const ends = await endsOf(
    cluster,
    others.filter((which) => resetOf(which) === "latest"),
    {
      isolationLevel,
    },
  );
  return partitions.map(({ topic, partition }) => {
    const key = keyOf({ topic, partition });
    const { offset, leaderEpoch = -1 } = known.get(key) ?? {};
    const start = offset ?? ends.get(key) ?? resetOf({ topic, partition });
    const isNew = offset === undefined && start !== "earliest";
    return { topic, partition, start, leaderEpoch, isNew };
  });
}

/**
 * Where partitions end now. What is written after the member has joined shall not be missed, so
 * they are not left to the first fetch. Those without a leader are.
 */
async function endsOf(
  cluster: Connections,
  partitions: readonly TopicPartition[],
  options: { readonly isolationLevel: IsolationLevel },
): Promise<Map<string, number>> {
  const queries = partitions.map((which) => ({ ...which, timestamp: OFFSET_TIMES.latest }));
  if (queries.length === 0) return new Map();
  try {
    const found = [...(await askOffsets(cluster, queries, options))];
    return new Map(
      found.flatMap(([which, end]) => (end instanceof Error ? [] : [[keyOf(which), end.offset]])),
    );
  } catch {
    return new Map();
  }
}
