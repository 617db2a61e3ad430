// A group consumer's loop for tests that act between any two records.

import type { ConsumerRecord } from "../consumer/record.ts";
import type { TopicSelection } from "../consumer/subscribed_topics.ts";
import type { GroupConsumer } from "../groups/group_consumer.ts";
import { bytes } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { topicPattern } from "../serdes/topic_pattern.ts";

/** Consumes batches of one record, so a record counts as processed when the loop advances. */
export async function* singleRecords(
  consumer: GroupConsumer,
  topics: TopicSelection,
  signal?: AbortSignal,
): AsyncGenerator<ConsumerRecord, void, undefined> {
  const sources =
    typeof topics === "function"
      ? [topicPattern(topics, { key: bytes })]
      : [topics].flat().map((name) => topic(name, { key: bytes }));
  for await (const batch of consumer.batches<(typeof sources)[number]>(sources, {
    maxRecords: 1,
    signal,
  })) {
    yield* [...batch];
  }
}
