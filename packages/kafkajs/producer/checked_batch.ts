// Checks what programs pass to `send` and `sendBatch`. The messages of these errors are those of
// kafkajs.

import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import type { IHeaders, ProducerBatch, ProducerRecord, TopicMessages } from "../types/producer.ts";

/** A call of `send` as one of `sendBatch`. */
export function batchOf(record: ProducerRecord): ProducerBatch {
  // Programs in JavaScript may pass nothing, which is refused later.
  const { topic, messages, acks, timeout, compression }: Partial<ProducerRecord> = record ?? {};
  const topicMessages = [{ topic, messages } as TopicMessages];
  return { acks, timeout, compression, topicMessages } as ProducerBatch;
}

/** The messages by topic, each topic once. Throws KafkaJSNonRetriableError. */
export function checkedTopics(
  { acks = -1, topicMessages = [] }: ProducerBatch,
  isIdempotent: boolean,
): readonly TopicMessages[] {
  for (const { topic } of topicMessages) {
    if (!topic) throw invalid("Invalid topic");
    if (typeof topic !== "string") throw invalid(`Invalid topic ${topic}, expected a string`);
  }
  // Brokers would take it for 0, and not answer.
  if (typeof acks !== "number" && !Number(acks)) {
    throw invalid(`Invalid acks ${JSON.stringify(acks)}, expected the number -1, 0 or 1`);
  }
  if (isIdempotent && acks !== -1) {
    const why = "invalidates the idempotent producer's EoS guarantees";
    throw invalid(`Not requiring ack for all messages ${why}`);
  }
  for (const one of topicMessages) checkMessages(one);
  return topicMessages.length < 2 ? topicMessages : merged(topicMessages);
}

function checkMessages({ topic, messages }: TopicMessages): void {
  if (!messages) throw invalid(`Invalid messages array [${messages}] for topic "${topic}"`);
  for (const message of messages) {
    const { key, value, headers, timestamp } = message;
    if (value === undefined) {
      const text = JSON.stringify(message);
      throw invalid(`Invalid message without value for topic "${topic}": ${text}`);
    }
    if (!isContent(value)) throw unwritable("value", value, topic);
    if (!isContent(key)) throw unwritable("key", key, topic);
    if (headers) checkHeaders(headers, topic);
    if (timestamp && !Number.isSafeInteger(Number(timestamp))) {
      const where = `Invalid timestamp ${timestamp} of a message for topic "${topic}"`;
      throw invalid(`${where}, expected ms since the Unix epoch`);
    }
  }
}

function checkHeaders(headers: IHeaders, topic: string): void {
  for (const name in headers) {
    const value = headers[name];
    const all: readonly unknown[] = Array.isArray(value) ? value : [value];
    for (const one of all) {
      if (!isContent(one)) throw unwritable(`header "${name}"`, one, topic);
    }
  }
}

/** Objects and numbers are a mistake: as texts, readers could do nothing with most of them. */
function isContent(content: unknown): boolean {
  if (typeof content === "string" || content === null || content === undefined) return true;
  // Not by `instanceof`: test runners have an Uint8Array of their own.
  return ArrayBuffer.isView(content) && (content as Uint8Array).BYTES_PER_ELEMENT === 1;
}

/** kafkajs throws a TypeError, too. */
function unwritable(what: string, content: unknown, topic: string): TypeError {
  const where = `The ${what} of a message for topic "${topic}"`;
  const remedy = "Pass a string or a Buffer, for example from JSON.stringify";
  return new TypeError(`${where} has the type ${typeof content}. ${remedy}`);
}

function merged(all: readonly TopicMessages[]): TopicMessages[] {
  const byTopic = Map.groupBy(all, ({ topic }) => topic);
  return [...byTopic].map(([topic, some]) => ({
    topic,
    messages: some.length === 1 ? (some[0] as TopicMessages).messages : allOf(some),
  }));
}

function allOf(some: readonly TopicMessages[]): TopicMessages["messages"] {
  return some.flatMap(({ messages }) => messages);
}

function invalid(message: string): KafkaJSNonRetriableError {
  return new KafkaJSNonRetriableError(message);
}
