// What one thread counts of the requests that it has answered, by API: how many of each version,
// bytes in and out, how long they took, and which errors they met. One row of plain numbers for
// each API: the thread adds to them and nobody else writes, so that no write waits for another.

import { DURATION_BUCKETS, durationBucket } from "./durations.ts";

/** One row per API, plus rows for requests that are counted separately. */
export const ROWS = 128;
/** The row of follower fetches; the row of Fetch counts those of consumers. */
export const FETCH_OF_FOLLOWER = ROWS - 1;
/** The first row of this project's own APIs, whose keys are far above Kafka's. */
const OWN_ROW = ROWS - 6;
const OWN_KEY = 30_100;

export function rowOfKey(key: number): number {
  return key < OWN_KEY ? key : OWN_ROW + key - OWN_KEY;
}

export function keyOfRow(row: number): number {
  return row < OWN_ROW ? row : OWN_KEY + row - OWN_ROW;
}

/** The last counts all higher ones. */
export const VERSIONS = 32;
/** Of errors, from that of UNKNOWN_SERVER_ERROR on; the last counts all higher ones. */
const CODE_MIN = -1;
const CODES = 160;

const [BYTES_IN, BYTES_OUT, MS, VERSIONS_AT] = [0, 1, 2, 3];
const CODES_AT = VERSIONS_AT + VERSIONS;
const BUCKETS_AT = CODES_AT + CODES;
const LOCAL_AT = BUCKETS_AT + DURATION_BUCKETS;
/** Buckets of frame sizes: bucket n counts those below 2^n bytes. */
export const SIZE_BUCKETS = 32;
const REMOTE_AT = LOCAL_AT + DURATION_BUCKETS;
const QUEUE_AT = REMOTE_AT + DURATION_BUCKETS;
const SIZES_AT = QUEUE_AT + DURATION_BUCKETS;
const CELLS = SIZES_AT + SIZE_BUCKETS;

/** A request at the time that its response is sent. */
export interface AnsweredRequest {
  readonly row: number;
  readonly version: number;
  /** The size of the request's frame. */
  readonly frameBytes: number;
  /** Monotonic ms. */
  readonly receivedAtMs: number;
  /** How long this thread processed it before it completed or had to wait, in ms. */
  readonly localMs?: number;
  /** How long it waited for other connections of this thread before it started, in ms. */
  readonly queueMs?: number;
}

/** A snapshot of one row. */
export interface RequestCounts {
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** All durations together. */
  readonly ms: number;
  /** By version. */
  readonly versions: Float64Array;
  /** See `durations.ts`. */
  readonly buckets: Float64Array;
  /** Histogram of the processing time on this thread. */
  readonly local: Float64Array;
  /** Histogram of the wait for records, followers, another thread or earlier responses. */
  readonly remote: Float64Array;
  /** Histogram of `AnsweredRequest.queueMs`. */
  readonly queue: Float64Array;
  /** See `SIZE_BUCKETS`. */
  readonly sizes: Float64Array;
  /** By code, where there were any. */
  readonly errors: ReadonlyMap<number, number>;
}

export class RequestCounters {
  static readonly CELLS = ROWS * CELLS;
  /** Requests that this thread has completed, over all APIs. */
  answeredCount = 0;
  readonly #cells: Float64Array;

  /** `cells` holds the counters. On a 64-bit machine every thread reads a cell atomically. */
  constructor(cells: Float64Array) {
    this.#cells = cells;
  }

  answered(request: AnsweredRequest, bytesOut: number, nowMs: number): void {
    this.answeredCount++;
    const at = request.row * CELLS;
    const ms = nowMs - request.receivedAtMs;
    this.#add(at + BYTES_IN, request.frameBytes);
    this.#add(at + BYTES_OUT, bytesOut);
    this.#add(at + MS, ms);
    this.#add(at + VERSIONS_AT + within(request.version, VERSIONS), 1);
    this.#add(at + BUCKETS_AT + durationBucket(ms), 1);
    const { localMs = ms, queueMs = 0 } = request;
    this.#add(at + LOCAL_AT + durationBucket(localMs), 1);
    this.#add(at + REMOTE_AT + durationBucket(ms - localMs - queueMs), 1);
    this.#add(at + QUEUE_AT + durationBucket(queueMs), 1);
    this.#add(at + SIZES_AT + 32 - Math.clz32(request.frameBytes), 1);
  }

  /** Counts an error code of a response, of which each topic or partition can have one. */
  countError(row: number, code: number, count = 1): void {
    this.#add(row * CELLS + CODES_AT + within(code - CODE_MIN, CODES), count);
  }

  /** A copy. Undefined: there was no such request. */
  of(row: number): RequestCounts | undefined {
    if (!this.#isUsed(row)) return undefined;
    const cells = this.#cells.slice(row * CELLS, (row + 1) * CELLS);
    const versions = cells.subarray(VERSIONS_AT, CODES_AT);
    const errors = new Map<number, number>();
    for (let i = 0; i < CODES; i++) {
      const count = cells[CODES_AT + i] ?? 0;
      if (count > 0) errors.set(i + CODE_MIN, count);
    }
    const [bytesIn = 0, bytesOut = 0, ms = 0] = cells;
    return {
      bytesIn,
      bytesOut,
      ms,
      versions,
      buckets: cells.subarray(BUCKETS_AT, LOCAL_AT),
      local: cells.subarray(LOCAL_AT, REMOTE_AT),
      remote: cells.subarray(REMOTE_AT, QUEUE_AT),
      queue: cells.subarray(QUEUE_AT, SIZES_AT),
      sizes: cells.subarray(SIZES_AT),
      errors,
    };
  }

  #isUsed(row: number): boolean {
    const from = row * CELLS + VERSIONS_AT;
    for (let at = from; at < from + VERSIONS; at++) if (this.#cells[at] !== 0) return true;
    return false;
  }

  #add(at: number, amount: number): void {
    this.#cells[at] = (this.#cells[at] ?? 0) + amount;
  }
}

/** Sums the counts of several threads. Undefined if none of them had such a request. */
export function sumOf(all: readonly (RequestCounts | undefined)[]): RequestCounts | undefined {
  const counts = all.filter((one) => one !== undefined);
  const [first, ...others] = counts;
  return first && others.reduce(added, first);
}

function added(one: RequestCounts, other: RequestCounts): RequestCounts {
  const errors = new Map(one.errors);
  for (const [code, count] of other.errors) errors.set(code, (errors.get(code) ?? 0) + count);
  const sum = (of: (counts: RequestCounts) => Float64Array): Float64Array =>
    of(one).map((count, i) => count + (of(other)[i] ?? 0));
  return {
    bytesIn: one.bytesIn + other.bytesIn,
    bytesOut: one.bytesOut + other.bytesOut,
    ms: one.ms + other.ms,
    versions: sum(({ versions }) => versions),
    buckets: sum(({ buckets }) => buckets),
    local: sum(({ local }) => local),
    remote: sum(({ remote }) => remote),
    queue: sum(({ queue }) => queue),
    sizes: sum(({ sizes }) => sizes),
    errors,
  };
}

function within(index: number, length: number): number {
  return index < length ? Math.max(0, index) : length - 1;
}

/** In bytes, off by half at most; 0 where nothing was counted. */
export function sizeQuantile(sizes: ArrayLike<number>, part: number): number {
  let count = 0;
  for (let i = 0; i < SIZE_BUCKETS; i++) count += sizes[i] ?? 0;
  let below = 0;
  for (let i = 0; i < SIZE_BUCKETS; i++) {
    const here = sizes[i] ?? 0;
    const wanted = part * count;
    if (here > 0 && below + here >= wanted) return 2 ** (i - 1) * (1 + (wanted - below) / here);
    below += here;
  }
  return 0;
}
