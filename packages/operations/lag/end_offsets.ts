// End offsets from one leader, without retries.

import { keyOf, type TopicPartition } from "@odradek/base";
import { BrokerRefused, type Cluster, OFFSET_TIMES } from "@odradek/client";
import { askLeaderForOffsets } from "@odradek/client/consumer/offsets";

/** High watermarks by `keyOf`, without the partitions that the broker rejects. */
export async function endOffsetsAt(
  cluster: Cluster,
  leader: number,
  partitions: readonly TopicPartition[],
): Promise<Map<string, number>> {
  const ends = new Map<string, number>();
  if (partitions.length === 0) return ends;
  const timestamp = OFFSET_TIMES.latest;
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
  for (const [query, found] of await askLeaderForOffsets(cluster, queries, { leader })) {
    if (found instanceof BrokerRefused) cluster.noteFailure(found);
    else ends.set(keyOf(query), found.offset);
  }
  return ends;
}
