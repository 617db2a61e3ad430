// A job's time, failures and origin, as record headers. Pure.

import { DELAY_MS_MAX, JOB_HEADERS } from "@odradek/protocol/queues/names";
import type { ConsumerRecord } from "../../consumer/record.ts";
import type { HeaderContent } from "../../producer/record.ts";
import { shown } from "../../settings.ts";

export interface StoredJob {
  /** The record as it was in its job topic. */
  readonly record: ConsumerRecord;
  /** The number of failed attempts. */
  readonly failures: number;
  /** The number of workers in a row that have received the job and do not consume its topic. */
  readonly passes: number;
  /** Epoch ms before which the job must not start; 0: none. */
  readonly dueMs: number;
}

export interface ParsedJob extends StoredJob {
  /** Why the job can never run; undefined: its headers are valid. */
  readonly problem: string | undefined;
}

const NAMES: ReadonlySet<string> = new Set(Object.values(JOB_HEADERS));
/** Smaller times, before 1973, are seconds or durations, which would run the job early. */
const DELIVER_AT_MS_MIN = 100_000_000_000;
/** A producer's clock may be this far ahead of the worker's. */
const SKEW_MS_MAX = 24 * 3_600_000;
const NUMBER_LENGTH_MAX = 15;
const decoder = new TextDecoder();

/** Whether the record is a job without a time, so that it needs no parsing. */
export function isPlainJob({ topic, headers }: ConsumerRecord, dueTopic: string): boolean {
  return topic !== dueTopic && !headers.some(({ key }) => key === JOB_HEADERS.deliverAt);
}

export interface JobSource {
  /** The queue's own topic. Only it is trusted with an origin and counts: producers set headers. */
  readonly ownTopic: string;
  /** The origin of a record that has none, such as a broker's dead letter that was resent. */
  readonly onlyTopic?: string | undefined;
}

export function parseJob(stored: ConsumerRecord, source: JobSource, nowMs: number): ParsedJob {
  const time = deliveryTimeOf(stored, nowMs);
  const dueMs = typeof time === "number" ? time : 0;
  const problem = typeof time === "string" ? time : undefined;
  const job = { record: stored, failures: 0, passes: 0, dueMs, problem };
  if (stored.topic !== source.ownTopic) return job;
  const topic = textOf(stored, JOB_HEADERS.topic) || source.onlyTopic;
  if (!topic) {
    const missing = `The record has no header ${JOB_HEADERS.topic}: send jobs to a job topic`;
    return { ...job, problem: problem ?? missing };
  }
  const record: ConsumerRecord = {
    ...stored,
    topic,
    partition: numberOf(stored, JOB_HEADERS.partition) ?? stored.partition,
    offset: numberOf(stored, JOB_HEADERS.offset) ?? stored.offset,
    timestamp: numberOf(stored, JOB_HEADERS.timestamp) ?? stored.timestamp,
    headers: stored.headers.filter(({ key }) => !NAMES.has(key)),
  };
  const failures = numberOf(stored, JOB_HEADERS.failures) ?? 0;
  return { ...job, record, failures, passes: numberOf(stored, JOB_HEADERS.passes) ?? 0 };
}

/** Epoch ms, 0 if the record has no time, or the description of an invalid header. */
export function deliveryTimeOf(record: ConsumerRecord, nowMs: number): number | string {
  const text = textOf(record, JOB_HEADERS.deliverAt);
  if (text === undefined) return 0;
  const ms = parseNumber(text) ?? 0;
  if (ms >= DELIVER_AT_MS_MIN && ms <= nowMs + DELAY_MS_MAX + SKEW_MS_MAX) return ms;
  const expected = "decimal milliseconds since the Unix epoch, at most a year ahead";
  return `Invalid header ${JOB_HEADERS.deliverAt} ${shown(text)}: expected ${expected}`;
}

/** The headers with which a job enters the delay topic. */
export function headersOf({ record, failures, passes, dueMs }: StoredJob): HeaderContent[] {
  return [
    ...record.headers.filter(({ key }) => !NAMES.has(key)),
    { key: JOB_HEADERS.deliverAt, value: String(Math.ceil(dueMs)) },
    { key: JOB_HEADERS.topic, value: record.topic },
    { key: JOB_HEADERS.partition, value: String(record.partition) },
    { key: JOB_HEADERS.offset, value: String(record.offset) },
    { key: JOB_HEADERS.timestamp, value: String(record.timestamp) },
    { key: JOB_HEADERS.failures, value: String(failures) },
    ...(passes > 0 ? [{ key: JOB_HEADERS.passes, value: String(passes) }] : []),
  ];
}

function textOf({ headers }: ConsumerRecord, name: string): string | undefined {
  const header = headers.findLast(({ key }) => key === name);
  if (header === undefined) return undefined;
  return header.value === null ? "" : decoder.decode(header.value);
}

function numberOf(record: ConsumerRecord, name: string): number | undefined {
  return parseNumber(textOf(record, name) ?? "");
}

function parseNumber(text: string): number | undefined {
  return text.length <= NUMBER_LENGTH_MAX && /^\d+$/.test(text) ? Number(text) : undefined;
}
