// Consumes records in a group, and commits exactly those that were processed.

import {
  bytes,
  type GroupConsumer,
  type Topic,
  type TopicPartition,
  type TopicPattern,
  topic,
  topicPattern,
} from "@odradek/client";
import { topicPattern as includedTopics } from "../flags/topic_pattern.ts";
import type { ConsumeFlags } from "./consume_flags.ts";
import { limitedBatches, type RecordBatches } from "./limited_batches.ts";

type Subscription = Topic<Uint8Array> | TopicPattern<Uint8Array>;

/** The topics of `--topic` or `--include`, with keys and values as bytes. */
export function subscriptionOf(flags: Pick<ConsumeFlags, "topic" | "include">): Subscription {
  if (flags.topic !== undefined) return topic(flags.topic, { key: bytes });
  return topicPattern(includedTopics(flags.include ?? ""), { key: bytes });
}

/** Makes `close` commit this offset in the current batch, instead of the start of the batch. */
export function commitOnClose(
  consumer: GroupConsumer,
  { topic: name, partition }: TopicPartition,
  offset: number,
): void {
  const isOwned = consumer.assigned.some(
    (one) => one.topic === name && one.partition === partition,
  );
  if (isOwned) consumer.seek({ topic: name, partition, offset });
}

/** Yields up to `--max-messages` records. If the loop exits early, its last one is redelivered. */
export function groupRecords(
  consumer: GroupConsumer,
  flags: ConsumeFlags,
  signal: AbortSignal,
): RecordBatches {
  return limitedBatches(consumer.batches(subscriptionOf(flags), { signal }), {
    maxMessages: flags.maxMessages,
    signal,
    onIncomplete: (batch, last) =>
      commitOnClose(consumer, batch, last === undefined ? batch.firstOffset : last.offset + 1),
  });
}
