// Guards the first batch of each transaction in a partition (KIP-890). The leader first asks the
// coordinator whether the partition is in the transaction. It takes the batch only if no marker has
// come meanwhile: a late response cannot open a transaction that would hang.

import { ageOf, type WallTime } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";

/** Tracks a verification with the coordinator until the batch or a marker is appended. */
export interface TransactionGuard {
  readonly epoch: number;
  /** Whether the producer's epoch is bumped with each transaction. */
  readonly raisesEpoch: boolean;
  /** Wall clock, ms. */
  readonly sinceMs: number;
  /**
   * The highest sequence that may come first: earlier batches were rejected and will be retried.
   */
  lowestSequence: number;
  /** Whether the coordinator has confirmed the transaction. */
  isConfirmed: boolean;
}

/** The fields of the batch that opens a transaction in a partition. */
export type FirstBatch = Pick<Batch, "producerId" | "producerEpoch" | "baseSequence">;

export type GuardTerms = Pick<TransactionGuard, "raisesEpoch" | "sinceMs">;

/**
 * The epochs of a producer id that may have a guard at the same time: a producer that was replaced
 * may come beside the new one, whose question must not be forgotten for that.
 */
const EPOCHS_MAX = 2;

/** Guards by producer id, the newest last. */
export type GuardsByProducer = ReadonlyMap<number, readonly TransactionGuard[]>;

export class TransactionGuards {
  readonly #guards: Map<number, readonly TransactionGuard[]>;

  constructor(guards?: GuardsByProducer) {
    this.#guards = new Map(guards);
  }

  get all(): GuardsByProducer {
    return this.#guards;
  }

  get({ producerId, producerEpoch }: Omit<FirstBatch, "baseSequence">) {
    return this.#guards.get(producerId)?.find(({ epoch }) => epoch === producerEpoch);
  }

  /** The guard for a batch: that of an earlier batch of the same epoch, if there is one. */
  begin(batch: FirstBatch, terms: GuardTerms): TransactionGuard {
    const { producerId, producerEpoch: epoch, baseSequence } = batch;
    const known = this.get(batch);
    if (known !== undefined) {
      known.lowestSequence = Math.min(known.lowestSequence, baseSequence);
      return known;
    }
    const others = this.#guards.get(producerId) ?? [];
    const newer = others.find((other) => other.isConfirmed && epoch < other.epoch);
    if (newer !== undefined) {
      const why = `Epoch ${epoch} of producer ${producerId} is older than ${newer.epoch}`;
      throw new Refusal("INVALID_PRODUCER_EPOCH", why);
    }
    const { raisesEpoch, sinceMs } = terms;
    const guard = { raisesEpoch, sinceMs, epoch, lowestSequence: baseSequence, isConfirmed: false };
    this.#guards.set(producerId, [...others.slice(1 - EPOCHS_MAX), guard]);
    return guard;
  }

  /** Refuses a batch that would leave out what was refused before it. */
  checkSequence(batch: Batch, isKnown: boolean): void {
    const { producerId, baseSequence } = batch;
    const guard = this.get(batch);
    if (guard === undefined) return;
    // Where epochs are raised, each transaction begins with sequence 0.
    const sequenceMax = guard.raisesEpoch && !isKnown ? 0 : guard.lowestSequence;
    if (baseSequence <= sequenceMax) return;
    const what = `Out-of-order sequence ${baseSequence} of producer ${producerId}`;
    const why = `${what}: expected ${sequenceMax}`;
    throw new Refusal("OUT_OF_ORDER_SEQUENCE_NUMBER", why);
  }

  /** Called when a batch of the producer's transaction was appended. */
  begun(producerId: number): void {
    this.#guards.delete(producerId);
  }

  /** Called when a marker was appended. A guard of its epoch is for the transaction after it. */
  ended(producerId: number, epoch: number): void {
    this.#keep(producerId, (guard) => guard.raisesEpoch && guard.epoch === epoch);
  }

  /** Forgets those of producers that did not try again. */
  expire(time: WallTime, idleMsMax: number): void {
    for (const producerId of this.#guards.keys()) {
      this.#keep(producerId, ({ sinceMs }) => ageOf(sinceMs, time) < idleMsMax);
    }
  }

  #keep(producerId: number, isKept: (guard: TransactionGuard) => boolean): void {
    const kept = this.#guards.get(producerId)?.filter(isKept) ?? [];
    if (kept.length === 0) this.#guards.delete(producerId);
    else this.#guards.set(producerId, kept);
  }
}
