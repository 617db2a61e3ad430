// The records of one partition that handlers work on, and how far they are done: the offset that
// may be committed is that of the first record that is not.

import type { ConsumerRecord } from "../../consumer/record.ts";
import type { RawRecords } from "../../consumer/records/raw_records.ts";
import { murmur2 } from "../../producer/murmur2.ts";
import type { Held, Progressed } from "../held_partitions.ts";
import { type DoneAhead, decodeDoneAhead, encodeDoneAhead } from "./done_ahead.ts";
import { RecordTask } from "../../dispatch/record_task.ts";

/** Which records are processed sequentially: those of a partition, or of a key within it. */
export type RecordOrder = "partition" | "key";

/** Records that may be in flight or wait: as many as the metadata of a commit can name. */
const OPEN_MAX = 1000;

export type PartitionTask = RecordTask<PartitionWork>;

export class PartitionWork {
  readonly held: Held;
  readonly order: RecordOrder;
  /** The number of asynchronous handlers and dead letter writes in progress. */
  running = 0;
  /** Tasks in their retry backoff. */
  readonly waiting = new Set<PartitionTask>();
  /** Tasks that occupy their lane and can start. */
  readonly ready: PartitionTask[] = [];
  /** Whether it is in the dispatcher's queue. */
  isListed = false;
  /** Monotonic ms at which its turn in that queue ends; undefined: the turn has not started. */
  turnEndMs: number | undefined;
  /** No more handlers start. */
  isStopped = false;
  /** Another member may own the partition, so handlers that return now do not count. */
  isLost = false;
  /** A seek has replaced the position, so the progress of this work is not committed. */
  isSuperseded = false;
  /** Memory that is taken by records which cannot be handled yet. */
  heldBackBytes = 0;
  /** Offsets of records that are not done, with their leader epochs. A map keeps their order. */
  readonly #open = new Map<number, number>();
  /** Lanes with a task in flight, and what waits behind it. */
  readonly #lanes = new Map<number, PartitionTask[]>();
  /** Where all of a partition share one lane: whether a task is in flight. */
  #isTaken = false;
  #records: IterableIterator<ConsumerRecord, undefined> | undefined;
  /** Undefined: not known yet. */
  #nextOffset: number | undefined;
  #leaderEpoch: number;
  /** Behind the last record of `#records`, shown or not. */
  #endOffset = 0;
  #endEpoch = -1;
  /** What another member, or this one before, has done behind the committed offset. */
  #ahead: DoneAhead | undefined;
  #idle: PromiseWithResolvers<void> | undefined;

  constructor(held: Held, order: RecordOrder) {
    this.held = held;
    this.order = order;
    this.#nextOffset = held.offset;
    this.#leaderEpoch = held.leaderEpoch;
    this.#ahead = held.offset === undefined ? undefined : decodeDoneAhead(held.note, held.offset);
  }

  /** Whether there may be records that are not handed out. */
  get hasRecords(): boolean {
    return this.#records !== undefined;
  }

  /** Begins to walk more records, after those before have been walked. */
  begin(records: RawRecords): void {
    this.#nextOffset ??= records.firstOffset;
    this.#records = records[Symbol.iterator]();
    this.#endOffset = records.nextOffset;
    this.#endEpoch = records.leaderEpoch;
  }

  /** The next record, which counts as not done from now on; undefined: all are walked. */
  next(): PartitionTask | undefined {
    for (;;) {
      const next = this.#records?.next();
      if (next === undefined || next.done === true) {
        if (next !== undefined) {
          this.#nextOffset = this.#endOffset;
          this.#leaderEpoch = this.#endEpoch;
        }
        this.#records = undefined;
        return undefined;
      }
      const { value: record } = next;
      if (record.offset < (this.#nextOffset ?? 0)) this.#goBack();
      this.#nextOffset = record.offset + 1;
      this.#leaderEpoch = record.leaderEpoch;
      if (this.#isDone(record.offset)) continue;
      this.#open.set(record.offset, record.leaderEpoch);
      return new RecordTask(this, record, this.#laneOf(record));
    }
  }

  /** The log was truncated: what is known of offsets was about other records. */
  #goBack(): void {
    this.#ahead = undefined;
    this.#open.clear();
  }

  /** Whether it was done before the partition came to this member. */
  #isDone(offset: number): boolean {
    const ahead = this.#ahead;
    return ahead !== undefined && offset < ahead.end && !ahead.open.includes(offset);
  }

  /** Whether a task may begin. If not, it follows the one of its lane that is in flight. */
  admit(task: PartitionTask): boolean {
    const queue = task.lane === undefined ? undefined : this.#lanes.get(task.lane);
    if (queue === undefined) return true;
    // The one before may wait for its next try for long.
    if (this.waiting.size > 0) task.detach();
    this.heldBackBytes += task.sizeBytes;
    queue.push(task);
    return false;
  }

  /** Makes others of the lane wait until `end`. */
  occupy({ lane }: PartitionTask): void {
    this.#isTaken = true;
    if (lane !== undefined && !this.#lanes.has(lane)) this.#lanes.set(lane, []);
  }

  /** Whether a record is not done. It may have been lost, with another in its place. */
  isOpenRecord({ offset, leaderEpoch }: ConsumerRecord): boolean {
    return this.#open.get(offset) === leaderEpoch;
  }

  /** A record is done. */
  close(record: ConsumerRecord): void {
    if (this.isOpenRecord(record)) this.#open.delete(record.offset);
  }

  /** Ends a task whose record is processed. The next task of its lane becomes ready. */
  end({ record, lane }: PartitionTask): void {
    this.close(record);
    this.#isTaken = false;
    if (lane === undefined) return;
    const next = this.#lanes.get(lane)?.shift();
    if (next === undefined) return void this.#lanes.delete(lane);
    this.heldBackBytes -= next.sizeBytes;
    this.ready.push(next);
  }

  /** Whether another record could begin, if handlers are free. */
  isOpenTo(heldBackBytesMax: number): boolean {
    if (this.order === "partition") return !this.#isTaken;
    return this.heldBackBytes < heldBackBytesMax && this.#open.size < OPEN_MAX;
  }

  /**
   * How far the partition is done, to be committed; undefined: nothing was read. `others`: offsets
   * that count as done, too.
   */
  progress(others?: ReadonlySet<number>): Progressed | undefined {
    const next = this.#nextOffset;
    if (next === undefined) return undefined;
    const open = [...this.#open.keys()].filter((offset) => others?.has(offset) !== true);
    for (const offset of this.#ahead?.open ?? []) if (offset >= next) open.push(offset);
    const end = Math.max(next, this.#ahead?.end ?? 0);
    const offset = open[0] ?? end;
    const leaderEpoch = this.#open.get(offset) ?? this.#leaderEpoch;
    return { offset, leaderEpoch, note: encodeDoneAhead({ open, end }) };
  }

  /** Resolves when nothing is running on the stopped partition. */
  async idle(): Promise<void> {
    if (this.running === 0) return;
    this.#idle ??= Promise.withResolvers();
    await this.#idle.promise;
  }

  /** A handler or dead letter write has ended, successfully or not. */
  left(): void {
    if (--this.running === 0) this.#idle?.resolve();
  }

  /** Keys with the same hash share a lane, which costs nothing but a little time. */
  #laneOf({ key }: ConsumerRecord): number | undefined {
    return this.order === "partition" || key === null ? undefined : murmur2(key);
  }
}
