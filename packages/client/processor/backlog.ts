// The records that a processor has handled but not yet committed, with their output. They are in
// order within each partition, so any prefix of the backlog is a valid transaction.

import { keyOf, type TopicPartition } from "@odradek/base";
import type { ConsumerRecord } from "../consumer/record.ts";
import type { GroupOffset } from "../groups/offsets.ts";
import type { DeadLetter } from "../groups/running/dead_letters.ts";
import type { StagedOutput } from "./outputs.ts";

/** A transaction takes records until it has this size. The input counts too: it stays in memory. */
const TRANSACTION_BYTES_MAX = 8 * 1024 * 1024;
/** The approximate memory of a record without its content. */
const RECORD_OVERHEAD_BYTES = 200;

export interface Processed {
  readonly record: ConsumerRecord;
  readonly outputs: readonly StagedOutput[];
  readonly sizeBytes: number;
  /** The number of handler attempts. */
  readonly attempts: number;
  /** Replaces the output. */
  letter: DeadLetter | undefined;
}

/** The content of one transaction. */
export interface Commit {
  readonly entries: readonly Processed[];
  readonly offsets: readonly GroupOffset[];
  /** The partitions that the member has given up since this commit was assembled. */
  readonly released: Set<string>;
}

export class Backlog {
  /** An entry whose output the brokers may reject. It gets a transaction of its own. */
  suspect: Processed | undefined;
  readonly #maxRecords: number;
  #entries: Processed[] = [];
  #sizeBytes = 0;
  /** Partitions whose position must not be committed, because their output was discarded. */
  readonly #released = new Set<string>();
  #last: Commit | undefined;

  constructor(maxRecords: number) {
    this.#maxRecords = maxRecords;
  }

  get length(): number {
    return this.#entries.length;
  }

  /** The size in full transactions. */
  get load(): number {
    return Math.max(this.length / this.#maxRecords, this.#sizeBytes / TRANSACTION_BYTES_MAX);
  }

  add(entry: Omit<Processed, "sizeBytes">): void {
    const { record, outputs, attempts, letter } = entry;
    let sizeBytes = sizeOf(record);
    for (const output of outputs) sizeBytes += sizeOf(output);
    this.#entries.push({ record, outputs, attempts, letter, sizeBytes });
    this.#sizeBytes += sizeBytes;
  }

  /** Whether the partitions have a record or one of the uncommitted `positions` to commit. */
  has(partitions: readonly TopicPartition[], positions: readonly GroupOffset[]): boolean {
    const keys = new Set(partitions.map(keyOf));
    if (positions.map(keyOf).some((key) => keys.has(key) && !this.#released.has(key))) return true;
    return this.#entries.some(({ record }) => keys.has(keyOf(record)));
  }

  /** Discards the records of partitions that the member gives up, and returns their number. */
  release(partitions: readonly TopicPartition[]): number {
    for (const key of partitions.map(keyOf)) {
      this.#released.add(key);
      this.#last?.released.add(key);
    }
    return this.#remove(({ record }) => this.#released.has(keyOf(record)));
  }

  /** The consumer has restarted these partitions from their committed offsets. */
  assign(partitions: readonly TopicPartition[]): void {
    for (const which of partitions) this.#released.delete(keyOf(which));
  }

  /**
   * Assembles the next transaction from at most `limit` records. `positions` are the consumer's
   * uncommitted positions. They also cover transaction markers and aborted records, and the start
   * of a partition that has no committed offset.
   */
  next(limit: number, positions: readonly GroupOffset[]): Commit {
    const entries: Processed[] = [];
    let sizeBytes = 0;
    for (const entry of this.#entries) {
      if (entries.length >= limit || sizeBytes >= TRANSACTION_BYTES_MAX) break;
      if (entries.length > 0 && (entry === this.suspect || entries[0] === this.suspect)) break;
      entries.push(entry);
      sizeBytes += entry.sizeBytes;
    }
    const offsets = offsetsAfter(entries);
    const unfinished = offsetsAfter(this.#entries.slice(entries.length));
    for (const position of positions) {
      const key = keyOf(position);
      if (unfinished.has(key) || this.#released.has(key)) continue;
      if (position.offset >= (offsets.get(key)?.offset ?? 0)) offsets.set(key, position);
    }
    this.#last = { entries, offsets: [...offsets.values()], released: new Set() };
    return this.#last;
  }

  /** Removes the records of a transaction that has committed. */
  committed({ entries }: Commit): void {
    const committed = new Set(entries);
    if (entries[0] === this.suspect) this.suspect = undefined;
    this.#remove((entry) => committed.has(entry));
  }

  #remove(matches: (entry: Processed) => boolean): number {
    const before = this.length;
    this.#entries = this.#entries.filter((entry) => !matches(entry));
    this.#sizeBytes = this.#entries.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    return before - this.length;
  }
}

/** The offset after the last record of each partition. */
function offsetsAfter(entries: readonly Processed[]): Map<string, GroupOffset> {
  const offsets = new Map<string, GroupOffset>();
  for (const [i, { record }] of entries.entries()) {
    const { topic, partition, offset, leaderEpoch } = record;
    const next = entries[i + 1]?.record;
    if (next?.partition === partition && next.topic === topic) continue;
    offsets.set(keyOf(record), { topic, partition, offset: offset + 1, leaderEpoch });
  }
  return offsets;
}

export function sizeOf({ key, value, headers }: ConsumerRecord | StagedOutput): number {
  let bytes = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
  return bytes;
}
