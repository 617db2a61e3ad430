// The records that one cluster has acknowledged, and their comparison with a log. Each value names
// the history that wrote it, and all have the same length, so that abandoned logs look alike.

import type { TopicPartition } from "@odradek/base";
import { type Cluster, text, topic as topicOf } from "@odradek/client";
import * as assert from "uvu/assert";
import { TOPIC } from "../mirroring/site.ts";

/** Values by offset. */
export type Records = ReadonlyMap<number, string>;
/** The records of partition 0 of each topic, from its log start offset on. */
export type History = Readonly<Record<TopicName, Records>>;
export type TopicName = (typeof TOPICS)[number];

export const PLAIN = "plain";
export const TIERED = "tiered";
export const MIRRORED = TOPIC;
export const TOPICS = [PLAIN, TIERED, MIRRORED] as const;
export const NO_HISTORY: History = { plain: new Map(), tiered: new Map(), orders: new Map() };

export function partitionOf(topic: string): TopicPartition {
  return { topic, partition: 0 };
}

export function from(records: Records, startOffset: number): Records {
  return new Map([...records].filter(([offset]) => offset >= startOffset));
}

export async function readRecords(client: Cluster, topic: string): Promise<Records> {
  const records = new Map<number, string>();
  client.invalidate();
  for await (const batch of client.read(topicOf(topic, { value: text }), { until: "end" })) {
    for (const { offset, value } of batch) records.set(offset, String(value));
  }
  return records;
}

/** With `mayLack`, `found` only must not have other records. */
export function assertRecords(
  found: Records,
  expected: Records,
  { name, mayLack = false }: { readonly name: string; readonly mayLack?: boolean },
): void {
  for (const [offset, value] of found) {
    const own = expected.get(offset);
    assert.is(value, own, `Another history: ${name} has ${value} at ${offset} instead of ${own}`);
  }
  const lost = [...expected.keys()].filter((offset) => !found.has(offset));
  assert.ok(mayLack || lost.length === 0, `Lost records: ${name} lacks offsets ${lost}`);
}
