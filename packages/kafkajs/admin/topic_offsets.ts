// The offsets at which partitions begin and end, or that belong to a time.

import { askOffsets, BrokerRefused, type Cluster, OFFSET_TIMES } from "@odradek/client/internal";
import type { KafkaJSError } from "../errors/errors.ts";
import type { Admin } from "../types/admin/admin.ts";
import type { AdminCalls } from "./admin_calls.ts";
import { checkTopic } from "./checks.ts";

export async function fetchTopicOffsets(
  calls: AdminCalls,
  topic: string,
): ReturnType<Admin["fetchTopicOffsets"]> {
  checkTopic(topic);
  const { latest, earliest } = OFFSET_TIMES;
  const ask = (cluster: Cluster) => offsetsAt(cluster, topic, [latest, earliest]);
  const offsets = await calls.call("fetch topic offsets", ask, mayAppear);
  return offsets.map(([end = 0, first = 0], partition) => {
    const high = String(end);
    return { partition, offset: high, high, low: String(first) };
  });
}

export async function fetchTopicOffsetsByTimestamp(
  calls: AdminCalls,
  topic: string,
  timestamp?: number,
): ReturnType<Admin["fetchTopicOffsetsByTimestamp"]> {
  checkTopic(topic);
  const { latest } = OFFSET_TIMES;
  const ask = (cluster: Cluster) => offsetsAt(cluster, topic, [latest, timestamp ?? latest]);
  const offsets = await calls.call("fetch topic offsets", ask, mayAppear);
  return offsets.map(([end = 0, found = 0], partition) => ({
    partition,
    offset: String(found < 0 ? end : found),
  }));
}

/** Topics count here that were made a moment ago, and that not all brokers know. */
function mayAppear({ retriable }: KafkaJSError): boolean {
  return retriable;
}

/** By partition, those of each time. Offsets of open transactions do not count. */
async function offsetsAt(
  cluster: Cluster,
  topic: string,
  times: readonly number[],
): Promise<number[][]> {
  const { partitions } = await cluster.topic(topic);
  const queries = partitions.map(({ partition }) =>
    times.map((timestamp) => ({ topic, partition, timestamp })),
  );
  // A request may name a partition once.
  const found = await Promise.all(
    times.map((_, i) => {
      const some = queries.flatMap((one) => one[i] ?? []);
      return askOffsets(cluster, some, { isolationLevel: "read_committed" });
    }),
  );
  return queries.map((some) =>
    some.map((query, i) => {
      const outcome = found[i]?.get(query) ?? new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION");
      if (outcome instanceof BrokerRefused) throw outcome;
      return outcome.offset;
    }),
  );
}
