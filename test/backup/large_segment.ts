// A topic whose only segment needs a multipart upload, however small the drill is.

import { type Cluster, topic } from "@odradek/client";
import { VALUE_BYTES, valueFor } from "../tiered/faults/writer.ts";
import { MB } from "../tiered/progress.ts";

export const LARGE_TOPIC = { name: "large", partitions: 1 };
const RECORDS = Math.ceil((10 * MB) / VALUE_BYTES);

export async function writeLargeSegment(cluster: Cluster): Promise<void> {
  await using producer = cluster.producer();
  const send = (_: unknown, i: number) =>
    producer.send({ topic: LARGE_TOPIC.name, value: valueFor(i) });
  await Promise.all(Array.from({ length: RECORDS }, send));
}

export async function largeSegmentDifferences(cluster: Cluster): Promise<string[]> {
  const lacking = new Set(Array(RECORDS).keys());
  for await (const batch of cluster.read(topic(LARGE_TOPIC.name), { from: 0, until: "end" })) {
    for (const { offset, value } of batch) {
      if (valueFor(offset).equals(Buffer.from(value ?? []))) lacking.delete(offset);
    }
  }
  return Array.from(lacking, (offset) => `offset ${offset} is missing or differs`);
}
