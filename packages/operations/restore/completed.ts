// A completed topic does not record its point, so only its offsets can show that it has another.

import { keyOf } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { readLogRanges } from "../groups/log_offsets.ts";
import { counted } from "../texts.ts";
import type { RestoreRequest } from "./source.ts";
import type { TopicRestore } from "./topics.ts";

/** A restore leaves a completed topic as it is, and must not report a later point as restored. */
export async function completedObstacles(
  cluster: Cluster,
  { source }: RestoreRequest,
  topics: readonly TopicRestore[],
): Promise<string[]> {
  const completed = new Map(
    topics.filter(({ state }) => state === "complete").map(({ name, stored }) => [name, stored]),
  );
  if (completed.size === 0) return [];
  const current = (await cluster.admin.listTopics()).filter(({ name }) => completed.has(name));
  const partitions = current.flatMap(({ name: topic, partitions: own }) =>
    own.map(({ partition }) => ({ topic, partition })),
  );
  const ranges = await readLogRanges(cluster, partitions);
  const short = current.filter(({ name: topic, partitions: { length } }) =>
    completed.get(topic)?.partitions.some(({ endOffset }, partition) => {
      const end = ranges.get(keyOf({ topic, partition }))?.end ?? Infinity;
      return partition >= length || end < endOffset;
    }),
  );
  if (short.length === 0) return [];
  const names = counted(
    "topic",
    short.map(({ name }) => name),
  );
  return [
    `An earlier restore has completed ${names}, whose log ends before point ` +
      `${source.point.summary.id} does. Repeat its --point, or delete or --exclude each topic`,
  ];
}
