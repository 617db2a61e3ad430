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

/** Only the due topic is trusted with an origin and failures: producers can set headers. */
export function parseJob(stored: ConsumerRecord, dueTopic: string, nowMs: number): ParsedJob {
  const time = deliveryTimeOf(stored, nowMs);
  const dueMs = typeof time === "number" ? time : 0;
  const problem = typeof time === "string" ? time : undefined;
  if (stored.topic !== dueTopic) return { record: stored, failures: 0, dueMs, problem };
  const topic = textOf(stored, JOB_HEADERS.topic);
  if (!topic) {
    const missing = `The record has no header ${JOB_HEADERS.topic}: send jobs to a job topic`;
    return { record: stored, failures: 0, dueMs, problem: missing };
  }
  const record: ConsumerRecord = {
    ...stored,
    topic,
    partition: numberOf(stored, JOB_HEADERS.partition) ?? stored.partition,
    offset: numberOf(stored, JOB_HEADERS.offset) ?? stored.offset,
    timestamp: numberOf(stored, JOB_HEADERS.timestamp) ?? stored.timestamp,
    headers: stored.headers.filter(({ key }) => !NAMES.has(key)),
  };
  return { record, failures: numberOf(stored, JOB_HEADERS.failures) ?? 0, dueMs, problem };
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
export function headersOf({ record, failures, dueMs }: StoredJob): HeaderContent[] {
  return [
    ...record.headers.filter(({ key }) => !NAMES.has(key)),
    { key: JOB_HEADERS.deliverAt, value: String(Math.ceil(dueMs)) },
    { key: JOB_HEADERS.topic, value: record.topic },
    { key: JOB_HEADERS.partition, value: String(record.partition) },
    { key: JOB_HEADERS.offset, value: String(record.offset) },
    { key: JOB_HEADERS.timestamp, value: String(record.timestamp) },
    { key: JOB_HEADERS.failures, value: String(failures) },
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
