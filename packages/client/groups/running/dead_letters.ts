// What a dead letter looks like: a record that has failed permanently, as it was, with headers that
// say where it comes from and what it has failed with.

import { reason } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import type { ConsumerRecord } from "../../consumer/record.ts";
import type { Delivery, ProducerRecord } from "../../producer/record.ts";
import { headerTexts } from "../../telemetry/trace_headers.ts";

/**
 * The headers added to a dead letter; their values are strings. Kafka's share groups write the same
 * headers, except for the timestamp (KIP-1191).
 */
export const DEAD_LETTER_HEADERS = {
  topic: "__dlq.errors.topic",
  partition: "__dlq.errors.partition",
  offset: "__dlq.errors.offset",
  /** The original timestamp in epoch ms. The dead letter's own is the time it was written. */
  timestamp: "__dlq.errors.timestamp",
  group: "__dlq.errors.group",
  /** The number of handler attempts; 0 if the record could not be deserialized. */
  deliveryCount: "__dlq.errors.delivery.count",
  message: "__dlq.errors.message",
} as const;

const NAMES: ReadonlySet<string> = new Set(Object.values(DEAD_LETTER_HEADERS));

export interface HandlerFailure {
  readonly error: unknown;
  readonly deliveryCount: number;
}

export interface DeadLetter {
  readonly record: ConsumerRecord;
  readonly failure: HandlerFailure;
}

export interface LetterWay {
  readonly cluster: Connections;
  /** The topic of dead letters. */
  readonly topic: string;
  readonly groupId: string;
}

/** Writes a letter in the trace of its record, which then goes on when the letter is resent. */
export function sendLetter(
  letter: DeadLetter,
  way: LetterWay,
  send: (record: ProducerRecord) => Promise<Delivery>,
): Promise<Delivery> {
  const write = () => send(deadLetterOf(letter, way));
  const { propagator } = way.cluster;
  if (propagator?.within === undefined) return write();
  return propagator.within(headerTexts(letter.record.headers), write);
}

function deadLetterOf(
  { record, failure }: DeadLetter,
  { topic: to, groupId: group }: LetterWay,
): ProducerRecord {
  const { topic, partition, offset, timestamp, key, value } = record;
  const { error, deliveryCount } = failure;
  const message = reason(error);
  const reasons = { topic, partition, offset, timestamp, group, deliveryCount, message };
  const added = Object.entries(DEAD_LETTER_HEADERS).map(([name, header]) => ({
    key: header,
    value: String(reasons[name as keyof typeof reasons]),
  }));
  // A record that was sent again and failed again tells of the last time.
  const own = record.headers.filter((header) => !NAMES.has(header.key));
  return { topic: to, key, value, headers: [...own, ...added] };
}

const WITHOUT_VALUE = " (without its value, which is too large for this topic)";

/** For a record that is too large with the headers. Who looks for the value finds it by them. */
export function withoutValue({ record, failure }: DeadLetter): DeadLetter {
  const error = `${reason(failure.error)}${WITHOUT_VALUE}`;
  return { record: { ...record, value: null }, failure: { ...failure, error } };
}

/** Whether a dead letter with this message was written by `withoutValue`. */
export function isWithoutValue(message: string): boolean {
  return message.endsWith(WITHOUT_VALUE);
}
