// The fetched records of one input partition. It holds one chunk, while the fetcher gets the next.

import { withTimeout } from "@odradek/base/async/deadline";
import type { Cluster, ConsumerRecord, GroupOffset, TopicPartition } from "@odradek/client";
import { type Chunk, type Fetcher, isPromise, type RawRecords } from "@odradek/client/internal";
import { decodeInput } from "../engine/input.ts";
import { type ExecutionPlan, isRepartition, type PlannedInput } from "../engine/plan.ts";
import type { WallClock } from "../engine/wall_clock.ts";
import type { CommitHistory } from "../group/commit_metadata.ts";
import { takeCommitHeader } from "../group/commit_order.ts";

/** After this time, the dispatcher takes over a slow serde, and reports or times it out. */
const EXTRACT_MS_MAX = 5000;

export interface InputQueueOptions {
  readonly cluster: Cluster;
  readonly plan: ExecutionPlan;
  readonly wall: WallClock;
  readonly fetcher: Fetcher;
  readonly history: CommitHistory;
  /** Called when records have become available, or the position has moved without any. */
  readonly changed: (queue: InputQueue) => void;
  readonly failed: (error: unknown) => void;
}

export class InputQueue implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  readonly planned: PlannedInput;
  readonly isExternal: boolean;
  /** The next record to process. */
  head: ConsumerRecord | undefined;
  /** The head's event time. It is -1 if that is invalid, so that the head delays no others. */
  headTime = -1;
  /** The highest event time of a record that has succeeded. */
  time = -1;
  /** The wall clock at which the head was fetched. */
  fetchedAtMs = 0;
  /** The high watermark at the last poll. */
  polledEnd = 0;
  /** The records that it has processed. */
  recordCount = 0;
  /** All earlier records are processed. Undefined until the start offset is known. */
  offset: number | undefined;
  committed: number | undefined;
  readonly #options: InputQueueOptions;
  #leaderEpoch = -1;
  /** The records that are taken and not yet processed, and the position after them. */
  #takenCount = 0;
  #readOffset: number | undefined;
  #readEpoch = -1;
  #source: { readonly chunk: Chunk; readonly parts: AsyncIterator<RawRecords> } | undefined;
  #records: Iterator<ConsumerRecord, undefined> | undefined;

  constructor({ topic, partition }: TopicPartition, options: InputQueueOptions) {
    this.topic = topic;
    this.partition = partition;
    this.#options = options;
    this.planned = options.plan.inputs.get(topic) as PlannedInput;
    this.isExternal = !isRepartition(this.planned.topic);
  }

  /** The event time of the record at `offset` while it waits, otherwise -1. */
  get waitingTime(): number {
    return this.head !== undefined && this.#takenCount === 0 ? this.headTime : -1;
  }

  get knownEnd(): number {
    return Math.max(this.polledEnd, this.#options.fetcher.endOf(this) ?? 0);
  }

  /** Whether all records that the fetcher knows of are taken. */
  get isDrained(): boolean {
    return (this.#readOffset ?? -1) >= (this.#options.fetcher.endOf(this) ?? Infinity);
  }

  get lag(): number | undefined {
    const end = this.#options.fetcher.endOf(this);
    return end === undefined || this.offset === undefined
      ? undefined
      : Math.max(0, end - this.offset);
  }

  /** Requires a known offset. */
  get position(): GroupOffset {
    const { topic, partition, offset } = this;
    return { topic, partition, offset: offset as number, leaderEpoch: this.#leaderEpoch };
  }

  start(from: GroupOffset | "earliest" | "latest"): void {
    if (typeof from === "string") return this.#options.fetcher.assign(this, from);
    this.committed = from.offset;
    this.#readTo(from.offset, from.leaderEpoch ?? -1);
    this.#options.fetcher.assign(this, from.offset, this.#leaderEpoch);
  }

  accept(chunk: Chunk): void {
    this.#options.fetcher.hold(this);
    this.fetchedAtMs = this.#options.wall.now();
    this.#jumpTo(chunk.firstOffset);
    this.#source = { chunk, parts: chunk.records() };
    this.#refill().catch(this.#options.failed);
  }

  /** Follows a reset of the fetcher. It must have no chunk ready. */
  adoptPosition(): void {
    if (this.#source === undefined) this.#jumpTo(this.#options.fetcher.positionOf(this));
  }

  /** Removes the head. `processed` must follow, in the same order. */
  take(): void {
    const { offset, leaderEpoch } = this.head as ConsumerRecord;
    this.#takenCount++;
    this.#readTo(offset + 1, leaderEpoch);
    const extracting = this.#loadHead();
    if (this.head === undefined) this.#refill(extracting).catch(this.#options.failed);
  }

  processed({ offset, leaderEpoch }: ConsumerRecord, time: number): void {
    this.offset = offset + 1;
    this.#leaderEpoch = leaderEpoch;
    this.time = Math.max(this.time, time);
    this.recordCount++;
    this.#takenCount--;
    this.#catchUp();
  }

  #jumpTo(offset: number | undefined): void {
    if (offset !== undefined && offset !== this.#readOffset) this.#readTo(offset, -1);
  }

  #readTo(offset: number, leaderEpoch: number): void {
    this.#readOffset = offset;
    this.#readEpoch = leaderEpoch;
    this.#catchUp();
  }

  #catchUp(): void {
    if (this.#takenCount > 0) return;
    this.offset = this.#readOffset;
    this.#leaderEpoch = this.#readEpoch;
  }

  /** Returns a promise if the extractor waits for a serde. The record's step reports any error. */
  #loadHead(): Promise<void> | undefined {
    const raw = this.#records?.next().value;
    this.head = undefined;
    if (raw === undefined) return undefined;
    const record = this.isExternal ? raw : takeCommitHeader(raw, this.#options.history);
    try {
      const stamped = this.planned.timestampOf ? decodeInput(this.planned, record) : record;
      if (!isPromise(stamped)) return this.#setHead(record, stamped.timestamp);
      const { clock } = this.#options.cluster;
      return withTimeout(stamped, { clock, timeoutMs: EXTRACT_MS_MAX }).then(
        (decoded) => this.#setHead(record, decoded?.timestamp ?? -1),
        () => this.#setHead(record, -1),
      );
    } catch {
      return this.#setHead(record, -1);
    }
  }

  #setHead(record: ConsumerRecord, timestamp: number): undefined {
    this.head = record;
    this.headTime = this.#options.wall.timeOf(timestamp);
  }

  async #refill(extracting?: Promise<void>): Promise<void> {
    const { fetcher, changed } = this.#options;
    let waiting = extracting;
    while (waiting === undefined && this.head === undefined && this.#source !== undefined) {
      const { chunk, parts } = this.#source;
      const part = await parts.next();
      if (fetcher.isStale(chunk)) return;
      this.#records = part.done ? undefined : part.value[Symbol.iterator]();
      waiting = this.#loadHead();
      if (!part.done) continue;
      // This passes transaction markers and aborted records.
      this.#readTo(chunk.nextOffset, chunk.leaderEpoch);
      this.#source = undefined;
      fetcher.letGo(this);
    }
    if (waiting !== undefined) await waiting;
    changed(this);
  }
}
