// Reads the end offsets of topics.

import { type Cluster, type NewTopic, OFFSET_TIMES, unwrap } from "@odradek/client";

/** In the order of the topics and their partitions. */
export async function endOffsets(
  { admin }: Cluster,
  topics: readonly Pick<NewTopic, "name" | "partitions">[],
  isolationLevel: "read_committed" | "read_uncommitted" = "read_uncommitted",
): Promise<number[]> {
  const queries = topics.flatMap(({ name: topic, partitions: length = 1 }) =>
    Array.from({ length }, (_, partition) => ({
      topic,
      partition,
      timestamp: OFFSET_TIMES.latest,
    })),
  );
  const ends = await admin.listOffsets(queries, { isolationLevel });
  return queries.map((query) => unwrap(ends.get(query)).offset);
}
