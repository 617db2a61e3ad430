// The records of one partition that handlers work on, and how far they are done: the offset that
// may be committed is that of the first record that is not.

import type { ConsumerRecord } from "../../consumer/record.ts";
import type { RawRecords } from "../../consumer/records/raw_records.ts";
import { murmur2 } from "../../producer/murmur2.ts";
import type { Held, Progressed } from "../held_partitions.ts";
import { type DoneAhead, decodeDoneAhead, encodeDoneAhead } from "./done_ahead.ts";
import { RecordTask } from "./record_task.ts";

/** Which records are processed sequentially: those of a partition, or of a key within it. */
export type RecordOrder = "partition" | "key";

/** Records that may be in flight or wait: as many as the metadata of a commit can name. */
const OPEN_MAX = 1000;

export type PartitionTask = RecordTask<PartitionWork>;

export class PartitionWork {
  readonly held: Held;
  readonly order: RecordOrder;
  /** The number of tasks that handlers work on now. */
  running = 0;
  /** Tasks that wait for their next try. */
  readonly waiting = new Set<PartitionTask>();
  /** Whether some of the present records were handed out. */
  isBegun = false;
  /** Whether the dispatcher has it among those with records to hand out. */
  isListed = false;
  /** The partition is another member's, or the program has ended: nothing more is begun. */
  isStopped = false;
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
  #ended: (() => void) | undefined;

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
    this.isBegun = false;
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
      this.isBegun = true;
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

  /** Ends a task whose record is done. Returns the next task of its lane, which keeps the lane. */
  end({ record, lane }: PartitionTask): PartitionTask | undefined {
    this.close(record);
    this.#isTaken = false;
    if (lane === undefined) return undefined;
    const next = this.#lanes.get(lane)?.shift();
    if (next !== undefined) this.heldBackBytes -= next.sizeBytes;
    else this.#lanes.delete(lane);
    return next;
  }

  /** Whether another record could begin, if handlers are free. */
  isOpenTo(heldBackBytesMax: number): boolean {
    if (this.isStopped) return false;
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

  /** Begins nothing more. Resolves when no handler works on the partition any longer. */
  async stop(): Promise<void> {
    this.isStopped = true;
    for (const { timer } of this.waiting) timer?.cancel();
    if (this.running > 0) await new Promise<void>((resolve) => (this.#ended = resolve));
  }

  /** A handler has ended, whatever came of it. */
  left(): void {
    if (--this.running === 0) this.#ended?.();
  }

  /** Keys with the same hash share a lane, which costs nothing but a little time. */
  #laneOf({ key }: ConsumerRecord): number | undefined {
    return this.order === "partition" || key === null ? undefined : murmur2(key);
  }
}
