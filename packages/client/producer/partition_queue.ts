// The batches of one partition on their way: those that wait, and those that are in flight. Keeps
// their order, and gives them sequences (KIP-98).
//
// Several batches may be in flight, if brokers can tell by sequences what they have taken. When one
// fails, a broker refuses those behind it; so nothing new is sent until all are back, and then they
// go again, first to last. Without sequences one batch is in flight at a time.
//
// A batch that is too large for the topic is split, and its parts go in its place. They keep the
// sequences of their records, so that those behind it need no others (KIP-126).
//
// A batch that is given up leaves a gap in the sequences: the partition goes on in a new epoch,
// from sequence 0. What was sent and has no answer cannot go on under new numbers, or it could be
// in the log twice: it is given up as well.

import { assert, type Uuid } from "@odradek/base";
import { addToSequence, BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import type { Link } from "../cluster/link.ts";
import { BrokerRefused } from "../refused.ts";
import type { ProducerIdentity } from "./identity.ts";
import { type BatchTerms, PendingBatch } from "./pending_batch.ts";
import type { SendBuffer } from "./sending/send_buffer.ts";

export interface PartitionQueueOptions {
  readonly topic: string;
  readonly partition: number;
  /** Counts the bytes of its batches. */
  readonly buffer: SendBuffer;
  readonly batchBytesMax: number;
  readonly inFlightMax: number;
}

const EPOCH_MAX = 32767;
/** How much larger batches may become after each that was taken. */
const GROWTH = 1 + 1 / 1024;

const isUnsettled = ({ isSettled }: PendingBatch): boolean => !isSettled;

export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  /** Monotonic ms before which nothing is sent again. */
  retryAtMs = 0;
  /** Without a success between them. */
  failures = 0;
  /** The leader that is known has failed, or is none. */
  awaitsMetadata = false;
  /** The id that the topic had when the last record was appended. */
  topicId: Uuid | undefined;
  readonly #options: PartitionQueueOptions;
  #waiting: PendingBatch[] = [];
  readonly #inFlight: PendingBatch[] = [];
  /** Came back, and go again. */
  #failed: PendingBatch[] = [];
  #link: Link | undefined;
  /** The producer's, as it was when the sequences began. */
  #given: ProducerIdentity | undefined;
  /** The same, but for the epochs that have begun here since. */
  #identity: ProducerIdentity | undefined;
  #nextSequence = 0;
  /** A batch of this identity is in the log: the broker knows what comes next. */
  #isProven = false;
  #hasGap = false;
  #recordCount = 0;
  /** The size of the batch that was sent last. */
  #sentBytes = 0;
  /** The largest batch: less than configured where the topic has refused some as too large. */
  #batchBytesMax: number;

  constructor(options: PartitionQueueOptions) {
    this.topic = options.topic;
    this.partition = options.partition;
    this.#options = options;
    this.#batchBytesMax = options.batchBytesMax;
  }

  /** Nothing waits, and nothing is on its way. */
  get isIdle(): boolean {
    return this.#waiting.length === 0 && this.#inFlight.length === 0 && this.#failed.length === 0;
  }

  get batches(): readonly PendingBatch[] {
    return [...this.#inFlight, ...this.#failed, ...this.#waiting];
  }

  /** The one that would be sent next. */
  get first(): PendingBatch | undefined {
    return this.#waiting[0];
  }

  /** The oldest batch that has been sent, and whose records have no outcome yet. */
  get firstSent(): PendingBatch | undefined {
    return this.#failed.find(isUnsettled) ?? this.#inFlight.find(isUnsettled);
  }

  /** Removes the records of cancelled calls from the batch that would be sent next. */
  dropCancelled(): void {
    while (this.first?.hasCancelled === true) {
      this.#waiting.splice(0, 1, ...this.first.withoutCancelled());
    }
  }

  /** Whether it waits for no more records. */
  get isFirstFull(): boolean {
    const [first, second] = this.#waiting;
    if (first === undefined) return false;
    return second !== undefined || first.isSealed || this.#isFull(first);
  }

  /**
   * The batch that takes the next record, which has so many bytes at most. Only records with the
   * same object as `terms` share one.
   */
  batchFor(bytes: number, nowMs: number, terms?: BatchTerms): PendingBatch {
    const order = this.#recordCount++;
    const last = this.#waiting.at(-1);
    const isFull = last === undefined || last.isSealed || this.#isFull(last) ||
      last.sizeBytes + bytes > this.#batchBytesMax || last.terms !== terms;
    if (!isFull) return last;
    if (last !== undefined) last.isSealed = true;
    const { topic, partition } = this;
    const { buffer } = this.#options;
    // Most batches are as large as the one before.
    const expectedBytes = Math.max(last?.sizeBytes ?? this.#sentBytes, bytes + BATCH_HEADER_BYTES);
    const place = { topic, partition, buffer, order, createdMs: nowMs, expectedBytes, terms };
    const batch = new PendingBatch(place);
    this.#waiting.push(batch);
    return batch;
  }

  #isFull({ sizeBytes }: PendingBatch): boolean {
    return sizeBytes >= this.#batchBytesMax;
  }

  /**
   * Begins another batch if the last one has so many bytes. A call does so before its first record,
   * so that all of its records find room in the same batch.
   */
  sealFrom(bytes: number): void {
    const last = this.#waiting.at(-1);
    if (last !== undefined && last.sizeBytes >= bytes) last.isSealed = true;
  }

  /** What waits goes without waiting for more. */
  seal(): void {
    for (const batch of this.#waiting) batch.isSealed = true;
  }

  /** Whether the first batch may leave on this connection, for all that was sent before it. */
  maySend(link: Link, identity: ProducerIdentity | undefined): boolean {
    if (this.#waiting.length === 0 || this.#failed.length > 0 || this.#hasGap) return false;
    if (this.#inFlight.length === 0) return true;
    return this.#isProven && this.#link === link &&
      identity === this.#given &&
      this.#inFlight.length < this.#options.inFlightMax;
  }

  /** Takes the first batch to send it. `identity`: of the producer, if it has sequences. */
  take(link: Link, identity: ProducerIdentity | undefined): PendingBatch {
    const batch = this.#waiting.shift();
    assert(batch !== undefined, "The queue has a waiting batch");
    batch.isSealed = true;
    this.#sentBytes = batch.sizeBytes;
    if (identity !== undefined && batch.sequence === undefined) this.#number(batch, identity);
    this.#inFlight.push(batch);
    this.#link = link;
    return batch;
  }

  succeeded(batch: PendingBatch): void {
    this.failures = 0;
    this.#isProven = batch.sequence !== undefined;
    // The topic may take larger ones by now: it is asked now and then.
    const { batchBytesMax } = this.#options;
    this.#batchBytesMax = Math.min(batchBytesMax, this.#batchBytesMax * GROWTH);
    this.#land(batch);
  }

  /** To be sent again, after those in flight have come back. */
  failed(batch: PendingBatch): void {
    this.#failed.push(batch);
    this.#land(batch);
  }

  /** The topic takes no batch of this size: its records go again in smaller ones. */
  split(batch: PendingBatch): void {
    const bytesMax = batch.sizeBytes / 2;
    this.#batchBytesMax = bytesMax;
    this.#failed.push(...batch.split(bytesMax));
    // What has been sent before must stay as it is, or it could not be recognized.
    this.#waiting = this.#waiting.flatMap((one) =>
      one.sequence === undefined && one.sizeBytes > bytesMax ? one.split(bytesMax) : [one]
    );
    this.#land(batch);
  }

  /** Its records go again in two batches. */
  halve(batch: PendingBatch): void {
    this.#failed.push(...batch.halve());
    this.#land(batch);
  }

  /** In flight no more, and never again. Rejected already: others may be, because of it. */
  givenUp(batch: PendingBatch): void {
    if (batch.sequence !== undefined) this.#hasGap = true;
    this.#waiting = this.#waiting.filter((one) => one !== batch);
    this.#land(batch);
  }

  /** Gives up all that is not in flight. */
  abandon(error: Error): void {
    const all = [...this.#failed, ...this.#waiting];
    this.#failed = [];
    this.#waiting = [];
    for (const batch of all) batch.reject(error);
  }

  /** Whether a batch before this one is missing, so that no broker could take this one. */
  isOneMissingBefore(batch: PendingBatch): boolean {
    return this.#hasGap || this.#failed.some(({ order }) => order < batch.order);
  }

  /** The broker does not go on with these sequences: all begins anew when all are back. */
  restart(): void {
    this.#hasGap = true;
  }

  /** The producer id has no epoch left for this partition: another id is needed. */
  get isSpent(): boolean {
    return this.#identity !== undefined && this.#identity.epoch > EPOCH_MAX;
  }

  #number(batch: PendingBatch, given: ProducerIdentity): void {
    if (this.#identity === undefined || this.#given !== given) {
      this.#given = given;
      this.#identity = given;
      this.#nextSequence = 0;
      this.#isProven = false;
    }
    batch.setSequence({ ...this.#identity, base: this.#nextSequence });
    this.#nextSequence = addToSequence(this.#nextSequence, batch.recordCount);
  }

  #land(batch: PendingBatch): void {
    const at = this.#inFlight.indexOf(batch);
    if (at >= 0) this.#inFlight.splice(at, 1);
    if (this.#inFlight.length > 0) return;
    this.#link = undefined;
    this.#waiting = [...this.#failed, ...this.#waiting].sort((a, b) => a.order - b.order);
    this.#failed = [];
    if (this.#hasGap) this.#closeGap();
  }

  /** All are back: numbers begin with 0 in a new epoch. */
  #closeGap(): void {
    this.#hasGap = false;
    this.#isProven = false;
    this.#nextSequence = 0;
    const identity = this.#identity;
    this.#identity = identity && { ...identity, epoch: identity.epoch + 1 };
    const lost = this.#waiting.filter(({ isUncertain }) => isUncertain);
    this.#waiting = this.#waiting.filter(({ isUncertain }) => !isUncertain);
    for (const batch of this.#waiting) batch.setSequence(undefined);
    const why = "An earlier record failed, and this one may or may not have been written";
    for (const batch of lost) batch.reject(new BrokerRefused("OUT_OF_ORDER_SEQUENCE_NUMBER", why));
  }
}
