// Gathers what clients append within one turn of a thread's event loop, so that the file of each
// partition is looked at and written once, and the answers on each connection leave together. With
// 64 connections on two processors that takes a third off the CPU time of a request, with 4
// a fifth.

import type { Clock } from "@odradek/base";
import { Batch } from "@odradek/protocol/records/batch";
import type { Replica } from "../replica.ts";
import { type SharedAppend, SharedWrite } from "./shared_write.ts";

/** Bounds the copies: the bytes of a request are good during a call only. */
const ROOM_BYTES = 256 * 1024;
/** To copy a larger batch costs more than a write of its own. */
const LARGE_BYTES = 32 * 1024;

export interface TurnListener {
  /** Called when all that was gathered has been written, or has failed. It must not throw. */
  turnEnded(): void;
}

/** Says when batches are gathered. */
export interface GatheringTerms {
  /** Coalescing stops unless it saves as many writes per turn as this many batches in one log. */
  readonly batchesMin: number;
  /** So many of those are written before another turn is tried. */
  readonly batchesBetween: number;
}

/**
 * Gathering costs a request 2 to 3 µs (a copy, promises, a task at the end of the turn). A single
 * connection with the usual five requests in flight does not get that back.
 */
const WHERE_IT_PAYS: GatheringTerms = { batchesMin: 6, batchesBetween: 100 };
/** Weighs the turns before: a single small one among large ones changes nothing. */
const TURNS = 8;

export class WriteTurn {
  readonly #clock: Clock;
  readonly #terms: GatheringTerms;
  #isGathering: boolean;
  /** Counts down to the next turn that is tried. */
  #batchesLeft: number;
  /** The batches in a turn, on average of the last ones. */
  #batchesUsual: number;
  /** The batches in this turn. */
  #batchCount = 0;
  /** Have shared writes; some of them may be done already. */
  #partitions: Replica[] = [];
  #room: Uint8Array | undefined;
  #roomUsedBytes = 0;
  #over: PromiseWithResolvers<void> | undefined;
  #listeners: TurnListener[] = [];

  constructor(clock: Clock, terms = WHERE_IT_PAYS) {
    this.#clock = clock;
    this.#terms = terms;
    this.#isGathering = terms.batchesBetween === 0;
    this.#batchesLeft = terms.batchesBetween;
    this.#batchesUsual = terms.batchesMin;
  }

  /** Resolves when all that is gathered has been written, or has failed. Undefined: nothing is. */
  get over(): Promise<void> | undefined {
    return this.#over?.promise;
  }

  /** For a request with a batch that `append` has gathered in this turn. */
  listen(listener: TurnListener): void {
    this.#listeners.push(listener);
  }

  /**
   * Gathers `stored`, unless its producer has sent `batch`, from which it was made, before.
   * Undefined: it is to be written at once. Refuses as `ProducerStates.check`.
   */
  append(replica: Replica, batch: Batch, stored: Batch): SharedAppend | undefined {
    const sizeBytes = stored.bytes.length;
    if (!this.#isGathering) return this.#skip();
    if (sizeBytes >= LARGE_BYTES) return undefined;
    // Those lie in the ring of another reactor, which waits until the turn is over.
    const stays = stored.bytes.buffer instanceof SharedArrayBuffer;
    if (!stays && this.#roomUsedBytes + sizeBytes > ROOM_BYTES) this.#write();
    const write = (replica.activity.writes.shared ??= this.#begin(replica));
    if (!write.place(stored)) return undefined;
    this.#batchCount++;
    return write.repeated(batch) ?? write.add(stays ? stored : this.#copy(stored));
  }

  #skip(): undefined {
    // A turn that is tried is a whole one.
    if (--this.#batchesLeft === 0) this.#clock.soon(() => (this.#isGathering = true));
  }

  #begin(replica: Replica): SharedWrite {
    if (this.#over === undefined) {
      this.#over = Promise.withResolvers();
      this.#clock.soon(() => this.#end());
    }
    this.#partitions.push(replica);
    return new SharedWrite(replica);
  }

  #copy({ bytes }: Batch): Batch {
    this.#room ??= new Uint8Array(ROOM_BYTES);
    const start = this.#roomUsedBytes;
    this.#roomUsedBytes += bytes.length;
    const copy = this.#room.subarray(start, this.#roomUsedBytes);
    copy.set(bytes);
    return new Batch(copy);
  }

  #write(): void {
    for (const replica of this.#partitions) replica.writeShared();
    this.#roomUsedBytes = 0;
  }

  #end(): void {
    this.#write();
    this.#count();
    this.#partitions = [];
    this.#over?.resolve();
    this.#over = undefined;
    const listeners = this.#listeners;
    this.#listeners = [];
    for (const listener of listeners) listener.turnEnded();
  }

  #count(): void {
    const { batchesMin, batchesBetween } = this.#terms;
    // Batches for different partitions need a write each, so coalescing them gains nothing.
    const batches = Math.max(0, this.#batchCount - this.#partitions.length + 1);
    this.#batchesUsual += (batches - this.#batchesUsual) / TURNS;
    this.#batchCount = 0;
    if (this.#batchesUsual >= batchesMin) return;
    this.#isGathering = false;
    this.#batchesLeft = batchesBetween;
    this.#batchesUsual = batchesMin;
  }
}
