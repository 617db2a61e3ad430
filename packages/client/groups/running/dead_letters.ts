// What a dead letter looks like: a record that has failed permanently, as it was, with headers that
// say where it comes from and what it has failed with.

import { reason } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import type { ConsumerRecord } from "../../consumer/record.ts";
import type { Delivery, ProducerRecord } from "../../producer/record.ts";
import { RecordError } from "../../record_error.ts";
import { headerTexts } from "../../telemetry/trace_headers.ts";
import { TransactionError } from "../../transactions/transaction_error.ts";
import { isTooLarge as isBatchTooLarge } from "../../producer/fate.ts";

/**
 * The headers added to a dead letter; their values are strings. Kafka's share groups write the same
 * headers, except for the timestamp, class and stack (KIP-1191).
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
  /** The error's class, such as TypeError. */
  errorClass: "__dlq.errors.class",
  message: "__dlq.errors.message",
  /** The stack traces of the error and its causes. */
  stack: "__dlq.errors.stack",
} as const;

const NAMES: ReadonlySet<string> = new Set(Object.values(DEAD_LETTER_HEADERS));

export interface HandlerFailure {
  readonly error: unknown;
  readonly deliveryCount: number;
}

export interface DeadLetter {
  readonly record: ConsumerRecord;
  readonly failure: HandlerFailure;
  /** Omits the stack header, to fit the topic's size limit. */
  readonly omitsStack?: boolean;
  /** Returns true once the member has given up the record, which must then not be written. */
  readonly isCancelled?: () => boolean;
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

/** The record to write to the dead letter topic. */
export function deadLetterOf(
  { record, failure, omitsStack = false }: DeadLetter,
  { topic: to, groupId: group }: LetterWay,
): ProducerRecord {
  const { topic, partition, offset, timestamp, key, value } = record;
  const { error, deliveryCount } = failure;
  const values: Record<keyof typeof DEAD_LETTER_HEADERS, string | number | undefined> = {
    ...{ topic, partition, offset, timestamp, group, deliveryCount },
    message: shortened(reason(error)),
    errorClass: error instanceof Error ? classOf(error) : undefined,
    stack: error instanceof Error && !omitsStack ? stackOf(error) : undefined,
  };
  const added = Object.entries(DEAD_LETTER_HEADERS).flatMap(([name, header]) => {
    const content = values[name as keyof typeof values];
    return content === undefined ? [] : [{ key: header, value: String(content).toWellFormed() }];
  });
  // A record that was sent again and failed again tells of the last time.
  const own = record.headers.filter((header) => !NAMES.has(header.key));
  return { topic: to, key, value, headers: [...own, ...added] };
}

/** Limits on what an error adds to a dead letter. */
const TEXT_LENGTH_MAX = 2000;
const CAUSES_MAX = 4;

function shortened(text: string): string {
  return text.length <= TEXT_LENGTH_MAX ? text : `${text.slice(0, TEXT_LENGTH_MAX)}…`;
}

/** Subclasses of Error often leave `name` unchanged. */
function classOf(error: Error): string {
  return error.name === "Error" ? error.constructor.name : error.name;
}

function stackOf(error: Error): string {
  const traces: string[] = [];
  for (let one: unknown = error; one !== undefined && traces.length <= CAUSES_MAX;) {
    traces.push(shortened((one instanceof Error && one.stack) || reason(one)));
    one = one instanceof Error ? one.cause : undefined;
  }
  return traces.join("\nCaused by: ");
}

/** Drops the stack trace. Undefined if there is none. The record itself is never changed. */
export function smallerLetter(letter: DeadLetter): DeadLetter | undefined {
  const hasStack = letter.failure.error instanceof Error && letter.omitsStack !== true;
  return hasStack ? { ...letter, omitsStack: true } : undefined;
}

/** The error of a run whose dead letter the brokers have rejected permanently. */
export function unwrittenLetter(record: ConsumerRecord, cause: unknown): RecordError {
  const error = new RecordError("Cannot write a dead letter for", record, cause);
  if (isTooLarge(cause)) error.message += ". Raise max.message.bytes of the dead letter topic";
  return error;
}

export function isTooLarge(error: unknown): boolean {
  const cause = error instanceof TransactionError ? error.cause : error;
  return cause instanceof Error && isBatchTooLarge(cause);
}

const WITHOUT_VALUE = " (without its value, which is too large for this topic)";
const SHORT_REASON_LENGTH = 200;

/** Also drops the original key and headers. The letter's own headers locate the record. */
export function withoutValue(letter: DeadLetter): DeadLetter {
  const { record, failure } = letter;
  const error = reason(failure.error).slice(0, SHORT_REASON_LENGTH) + WITHOUT_VALUE;
  const empty = { ...record, key: null, value: null, headers: [] };
  return { ...letter, record: empty, failure: { ...failure, error } };
}

/** Whether a dead letter with this message is from `withoutValue`. */
export function isWithoutValue(message: string): boolean {
  return message.endsWith(WITHOUT_VALUE);
}
