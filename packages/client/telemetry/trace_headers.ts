// Hands a trace on from the program that writes a record to those that read it, in the record's
// headers.

import type { RecordHeader } from "@odradek/protocol/records/record";
import type { HeaderContent } from "../producer/record.ts";
import { isCollection } from "../producer/sending/is_collection.ts";

/** Header values as strings, by name. */
export type TraceHeaders = Record<string, string>;

/** Propagates trace context, such as W3C's `traceparent`. Pass it to `connect`. */
export interface TracePropagator {
  /**
   * Adds headers to records before they are sent. They replace a record's own headers of the same
   * name, except in a stream.
   */
  readonly inject: (headers: TraceHeaders) => void;
  /**
   * Runs a `run` handler, or the write of its dead letter, in the record's trace context, and
   * returns the result.
   */
  readonly within?: <T>(headers: Readonly<TraceHeaders>, handle: () => T) => T;
}

/** The record with these headers as well. What is no record is left to those who refuse it. */
export function withTrace<R>(record: R, added: Readonly<TraceHeaders>): R {
  const names = Object.keys(added);
  if (names.length === 0 || typeof record !== "object" || record === null) return record;
  const { headers = [] } = record as { readonly headers?: readonly HeaderContent[] };
  if (!Array.isArray(headers)) return record;
  const own = headers.filter((one: HeaderContent | undefined) => !names.includes(one?.key ?? ""));
  return { ...record, headers: [...own, ...names.map((key) => ({ key, value: added[key] }))] };
}

/** As `withTrace`, for each when it is asked for, unless they are there already. */
export function withTraces<R>(records: Iterable<R>, added: Readonly<TraceHeaders>): Iterable<R> {
  if (Object.keys(added).length === 0) return records;
  const isIterable = typeof records === "object" && Symbol.iterator in (records ?? {});
  if (!isIterable) return records;
  return isCollection(records) ? [...each(records, added)] : each(records, added);
}

function* each<R>(records: Iterable<R>, added: Readonly<TraceHeaders>): Generator<R> {
  for (const record of records) yield withTrace(record, added);
}

/** Headers of a record with those of these that it lacks. */
export function withMissing(
  own: readonly HeaderContent[],
  added: Readonly<TraceHeaders>,
): readonly HeaderContent[] {
  const names = Object.keys(added).filter((name) => own.every(({ key }) => key !== name));
  if (names.length === 0) return own;
  return [...own, ...names.map((key) => ({ key, value: added[key] ?? "" }))];
}

export function headerTexts(headers: readonly RecordHeader[]): TraceHeaders {
  const texts: TraceHeaders = {};
  for (const { key, value } of headers) if (value !== null) texts[key] = decoder.decode(value);
  return texts;
}

const decoder = new TextDecoder();
