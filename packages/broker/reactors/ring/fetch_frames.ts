// What a fetch asks for, and what one waits for, as frames.

import type { FetchTerms } from "../../replica/reading/fetch.ts";
import type { FetchCall, FetchLimits, ReadElsewhere, WaitTerms } from "../../partitions/service.ts";
import { type FlatReader, type FlatWriter, knownBytes, TOPIC_BYTES } from "./flat_fields.ts";
import { FRAME, type FrameOutput } from "./frames.ts";

export interface FetchAsk {
  readonly id: number;
  /** As of `AppendAsk`. */
  readonly metadataEnd: number;
  readonly calls: readonly FetchCall[];
  readonly limits: FetchLimits;
}

/** What of the terms goes over: the rest is the asking reactor's own. */
export type SentWaitTerms = Omit<WaitTerms, "signal" | "resting" | "throttle">;

export interface WaitAsk {
  readonly id: number;
  /** As of `AppendAsk`. */
  readonly metadataEnd: number;
  readonly calls: readonly FetchCall[];
  readonly terms: SentWaitTerms;
}

const HEAD_BYTES = 1 + 8 + 8 + 8;
const CALL_BYTES = 1 + TOPIC_BYTES + 4 + 8 + 4 + 4 + 8 + 8 + 8;

export function writeFetch(output: FrameOutput, { id, metadataEnd, calls, limits }: FetchAsk) {
  const to = output.begin(HEAD_BYTES + termsBytes(limits) + 4 + calls.length * CALL_BYTES);
  to.byte(FRAME.fetch);
  to.number(id);
  to.number(metadataEnd);
  to.number(limits.bytesMax);
  writeTerms(to, limits);
  writeCalls(to, calls);
  output.end();
}

export function readFetch(from: FlatReader): FetchAsk {
  const id = from.number();
  const metadataEnd = from.number();
  const bytesMax = from.number();
  const limits = readTerms(from, { bytesMax });
  return { id, metadataEnd, limits, calls: readCalls(from) };
}

export function writeWait(output: FrameOutput, { id, metadataEnd, calls, terms }: WaitAsk): void {
  const { bytesFound } = terms;
  const listBytes = 4 + calls.length * CALL_BYTES + 4 + bytesFound.length * 8;
  const to = output.begin(HEAD_BYTES + 8 + termsBytes(terms) + listBytes);
  to.byte(FRAME.wait);
  to.number(id);
  to.number(metadataEnd);
  to.number(terms.bytesMin);
  to.number(terms.timeoutMs);
  to.int(bytesFound.length);
  for (const bytes of bytesFound) to.number(bytes);
  writeTerms(to, terms);
  writeCalls(to, calls);
  output.end();
}

export function readWait(from: FlatReader): WaitAsk {
  const id = from.number();
  const metadataEnd = from.number();
  const bytesMin = from.number();
  const timeoutMs = from.number();
  const bytesFound: number[] = [];
  for (let left = from.int(); left > 0; left--) bytesFound.push(from.number());
  const terms = readTerms(from, { bytesMin, timeoutMs, bytesFound });
  return { id, metadataEnd, terms, calls: readCalls(from) };
}

/** The reads and the bytes that this reactor has served, for the owner to count. */
export function writeRead(output: FrameOutput, read: ReadElsewhere): void {
  const to = output.begin(1 + TOPIC_BYTES + 4 + 2 * 8 + 1);
  to.byte(FRAME.read);
  to.known(read.topicId);
  to.int(read.partition);
  to.number(read.requests);
  to.number(read.bytes);
  to.byte(read.isFollower ? 1 : 0);
  output.end();
}

export function readRead(from: FlatReader): ReadElsewhere {
  const topicId = from.topicId();
  const partition = from.int();
  const requests = from.number();
  const bytes = from.number();
  return { topicId, partition, requests, bytes, isFollower: from.byte() === 1 };
}

// Flags for the fetch options: those that are present follow the flag byte.
const READ_COMMITTED = 1;
const MAY_READ_FOLLOWER = 2;
const MAY_NOT_READ_FOLLOWER = 4;
const BROKER_EPOCH = 8;
const RACK = 16;
const LISTENER = 32;

function termsBytes({ rack = "", listener = "" }: FetchTerms): number {
  return 1 + 4 + 8 + knownBytes(rack) + knownBytes(listener);
}

function writeTerms(to: FlatWriter, terms: FetchTerms): void {
  const { brokerEpoch, mayReadFollower, rack, listener } = terms;
  let flags = terms.isReadCommitted ? READ_COMMITTED : 0;
  if (mayReadFollower !== undefined) {
    flags |= mayReadFollower ? MAY_READ_FOLLOWER : MAY_NOT_READ_FOLLOWER;
  }
  if (brokerEpoch !== undefined) flags |= BROKER_EPOCH;
  if (rack !== undefined) flags |= RACK;
  if (listener !== undefined) flags |= LISTENER;
  to.byte(flags);
  to.int(terms.replicaId);
  if (brokerEpoch !== undefined) to.number(brokerEpoch);
  if (rack !== undefined) to.known(rack);
  if (listener !== undefined) to.known(listener);
}

type Writable<T> = { -readonly [Key in keyof T]: T[Key] };

/** Adds the fields to `target`, because object spreads cost more than the rest of a frame. */
function readTerms<T extends object>(from: FlatReader, target: T): T & FetchTerms {
  const terms = target as T & Writable<FetchTerms>;
  const flags = from.byte();
  terms.replicaId = from.int();
  terms.isReadCommitted = (flags & READ_COMMITTED) !== 0;
  if (flags & (MAY_READ_FOLLOWER | MAY_NOT_READ_FOLLOWER)) {
    terms.mayReadFollower = (flags & MAY_READ_FOLLOWER) !== 0;
  }
  if (flags & BROKER_EPOCH) terms.brokerEpoch = from.number();
  if (flags & RACK) terms.rack = from.known();
  if (flags & LISTENER) terms.listener = from.known();
  return terms;
}

// Flags for the fields of a call, encoded in the same way.
const HIGH_WATERMARK = 1;
const LOG_START = 2;

function writeCalls(to: FlatWriter, calls: readonly FetchCall[]): void {
  to.int(calls.length);
  for (const call of calls) {
    const { highWatermark, logStartOffset } = call;
    to.byte(
      (highWatermark === undefined ? 0 : HIGH_WATERMARK) |
        (logStartOffset === undefined ? 0 : LOG_START),
    );
    to.known(call.topicId);
    to.int(call.partition);
    to.number(call.fetchOffset);
    to.int(call.leaderEpoch);
    to.int(call.lastFetchedEpoch);
    to.number(call.bytesMax);
    if (highWatermark !== undefined) to.number(highWatermark);
    if (logStartOffset !== undefined) to.number(logStartOffset);
  }
}

function readCalls(from: FlatReader): FetchCall[] {
  const calls: FetchCall[] = [];
  for (let left = from.int(); left > 0; left--) {
    const flags = from.byte();
    const call: Writable<FetchCall> = {
      topicId: from.topicId(),
      partition: from.int(),
      fetchOffset: from.number(),
      leaderEpoch: from.int(),
      lastFetchedEpoch: from.int(),
      bytesMax: from.number(),
    };
    if (flags & HIGH_WATERMARK) call.highWatermark = from.number();
    if (flags & LOG_START) call.logStartOffset = from.number();
    calls.push(call);
  }
  return calls;
}
