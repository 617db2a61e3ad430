// What a partition remembers of each producer id: enough to answer a repeated batch as before and
// to refuse one that is out of order (KIP-98), and where its open transaction began.
//
// The rules, in order: a batch equal in epoch and sequences to one of the last five is a duplicate;
// an older epoch is refused; a newer epoch begins with sequence 0; the same epoch goes on with the
// next sequence. An id that is not known may begin anywhere: its records may have been deleted.

import { ageOf, type WallTime } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { AbortedTransaction } from "../segments/transaction_index.ts";
import {
  type FirstBatch,
  type GuardsByProducer,
  type GuardTerms,
  type TransactionGuard,
  TransactionGuards,
} from "./guards.ts";
import { readMarker, type TransactionEnd } from "./markers.ts";
import {
  advanceInPlace,
  checkEpoch,
  checkEpochAndSequence,
  duplicateOf,
  isInTransaction,
  type KeptBatch,
  lastDataOffset,
  type ProducerState,
  stateAfter,
} from "./producer_state.ts";

export type { TransactionEnd };

/** Of a producer: a signed 16-bit number. */
const EPOCH_MAX = 32_767;

/** Most partitions have no producer that they must remember: those share what is empty. */
const NO_STATES: ReadonlyMap<number, ProducerState> = new Map();
const NONE_OPEN: ReadonlyMap<number, number> = new Map();
const NONE_FINISHED: readonly FinishedTransaction[] = [];

interface FinishedTransaction {
  readonly firstOffset: number;
  /** That of the marker. */
  readonly lastOffset: number;
}

/** The producers of a log between two threads. Unlike a snapshot file, it has everything. */
export interface ProducersHandover {
  readonly states: readonly ProducerState[];
  readonly finished: readonly FinishedTransaction[];
  readonly guards: GuardsByProducer | undefined;
}

export class ProducerStates {
  #states = NO_STATES as Map<number, ProducerState>;
  /** First offsets of open transactions by producer id: in log order, hence ascending. */
  #open = NONE_OPEN as Map<number, number>;
  /** Those whose marker may still lie above the high watermark, in log order. */
  #finished = NONE_FINISHED as FinishedTransaction[];
  /** Undefined: no transaction was about to begin here. */
  #guards: TransactionGuards | undefined;
  /**
   * No caller has kept a state with batches from this offset on, so `update` can overwrite those.
   * New states would live just long enough to fill V8's old generation. Undefined until the first
   * update after states were returned.
   */
  #unsharedFrom: number | undefined;

  constructor(states: Iterable<ProducerState> = []) {
    for (const state of states) this.#set(state);
    if (this.#states === NO_STATES) return;
    const open = this.all().filter((state) => state.transactionFirstOffset >= 0)
      .sort((a, b) => a.transactionFirstOffset - b.transactionFirstOffset);
    for (const state of open) {
      this.#begin(state.producerId, state.transactionFirstOffset);
    }
  }

  #set(state: ProducerState): void {
    if (this.#states === NO_STATES) this.#states = new Map();
    this.#states.set(state.producerId, state);
  }

  #begin(producerId: number, firstOffset: number): void {
    if (this.#open === NONE_OPEN) this.#open = new Map();
    this.#open.set(producerId, firstOffset);
  }

  /** The result is valid until the next `update`. */
  get(producerId: number): ProducerState | undefined {
    return this.#states.get(producerId);
  }

  get count(): number {
    return this.#states.size;
  }

  /** All producers, in the order in which their ids were first seen. The states never change. */
  all(): ProducerState[] {
    this.#unsharedFrom = undefined;
    return [...this.#states.values()];
  }

  /**
   * Validates a client's batch. If it is a duplicate, returns the original. Rejects with
   * INVALID_PRODUCER_EPOCH, OUT_OF_ORDER_SEQUENCE_NUMBER or INVALID_TXN_STATE.
   */
  check(batch: Batch, state = this.get(batch.producerId)): KeptBatch | undefined {
    const repeated = state && duplicateOf(state, batch);
    if (repeated !== undefined) return repeated;
    if (this.#guards !== undefined && !isInTransaction(state, batch)) {
      this.#guards.checkSequence(batch, (state?.batches.length ?? 0) > 0);
    }
    if (state === undefined) return undefined;
    checkEpochAndSequence(state, batch);
    if (state.transactionFirstOffset >= 0 && !batch.isTransactional) {
      throw new Refusal(
        "INVALID_TXN_STATE",
        `Producer ${state.producerId} has an open transaction on this partition`,
      );
    }
    return undefined;
  }

  /**
   * Guards the first batch of a transaction until it is appended. Returns undefined if the batch
   * continues an open transaction. Rejects a fenced producer with INVALID_PRODUCER_EPOCH.
   */
  guard(batch: FirstBatch, terms: GuardTerms): TransactionGuard | undefined {
    const state = this.get(batch.producerId);
    if (state !== undefined) checkEpoch(state, batch.producerEpoch);
    if (isInTransaction(state, batch)) return undefined;
    this.#guards ??= new TransactionGuards();
    return this.#guards.begin(batch, terms);
  }

  /**
   * Rejects a transactional batch with INVALID_TXN_STATE if its transaction is neither open nor
   * confirmed by a guard, and with INVALID_PRODUCER_EPOCH if its producer is fenced.
   */
  checkGuard(batch: FirstBatch): void {
    const state = this.get(batch.producerId);
    if (isInTransaction(state, batch)) return;
    if (state !== undefined) checkEpoch(state, batch.producerEpoch);
    if (this.#guards?.get(batch)?.isConfirmed === true) return;
    throw new Refusal("INVALID_TXN_STATE", "The transaction has ended on this partition");
  }

  /** Records a data batch with a producer id that a client, replication or recovery appended. */
  update(batch: Batch): void {
    const { producerId } = batch;
    const before = this.#states.get(producerId);
    if (batch.isTransactional) {
      if ((before?.transactionFirstOffset ?? -1) < 0) this.#begin(producerId, batch.baseOffset);
      this.#guards?.begun(producerId);
    }
    this.#unsharedFrom ??= batch.baseOffset;
    if (before !== undefined && advanceInPlace(before, batch, this.#unsharedFrom)) return;
    this.#set(stateAfter(before, batch));
  }

  /**
   * Validates a transaction marker. Rejects a late marker with INVALID_PRODUCER_EPOCH, and one from
   * an older coordinator with TRANSACTION_COORDINATOR_FENCED. If each transaction bumps the epoch
   * (`raisesEpoch`, KIP-890), a marker with the records' epoch is also late. With
   * `expectedLastOffset`, rejects with INVALID_TXN_STATE unless the transaction is open and its
   * last record has that offset.
   */
  checkEnd(
    marker: Omit<TransactionEnd, "offset" | "timestamp"> & { readonly expectedLastOffset?: number },
    raisesEpoch: boolean,
  ): void {
    const { producerId, epoch, coordinatorEpoch, expectedLastOffset } = marker;
    const state = this.#states.get(producerId);
    if (expectedLastOffset !== undefined && !isOpenUpTo(state, expectedLastOffset)) {
      throw new Refusal("INVALID_TXN_STATE", `Producer ${producerId} has written since the check`);
    }
    if (state === undefined) return;
    checkEpoch(state, epoch);
    // Without an open transaction this is the marker again, whose answer was lost. The largest
    // epoch cannot be raised.
    const isOpen = state.transactionFirstOffset >= 0 && epoch < EPOCH_MAX;
    if (raisesEpoch && epoch === state.epoch && isOpen) {
      const why = `Epoch ${epoch} of producer ${producerId} is not above that of its records`;
      throw new Refusal("INVALID_PRODUCER_EPOCH", why);
    }
    if (coordinatorEpoch < state.coordinatorEpoch) {
      const why = `Coordinator epoch ${coordinatorEpoch} is older than ${state.coordinatorEpoch}`;
      throw new Refusal("TRANSACTION_COORDINATOR_FENCED", why);
    }
  }

  /** Rejects a fenced producer with INVALID_PRODUCER_EPOCH. */
  checkEpoch({ producerId, producerEpoch }: Pick<Batch, "producerId" | "producerEpoch">): void {
    const state = this.#states.get(producerId);
    if (state !== undefined) checkEpoch(state, producerEpoch);
  }

  /** Records an appended marker. Returns the transaction's first offset; -1 if none was open. */
  end(marker: TransactionEnd): number {
    const { producerId, epoch } = marker;
    const state = this.#states.get(producerId);
    const firstOffset = state?.transactionFirstOffset ?? -1;
    this.#set({
      producerId,
      epoch,
      batches: state?.epoch === epoch ? state.batches : [],
      coordinatorEpoch: marker.coordinatorEpoch,
      lastTimestamp: marker.timestamp,
      transactionFirstOffset: -1,
    });
    this.#open.delete(producerId);
    this.#guards?.ended(producerId, epoch);
    if (firstOffset >= 0) {
      if (this.#finished === NONE_FINISHED) this.#finished = [];
      this.#finished.push({ firstOffset, lastOffset: marker.offset });
    }
    return firstOffset;
  }

  /** Called where a copied log ends: another cluster's coordinator epochs must fence no marker. */
  forgetCoordinators(): void {
    for (const state of this.all()) {
      if (state.coordinatorEpoch >= 0) this.#set({ ...state, coordinatorEpoch: -1 });
    }
  }

  /** The producers that have an open transaction, oldest first. The states never change. */
  withOpenTransaction(): ProducerState[] {
    // The periodic check for hanging transactions usually finds none.
    if (this.#open.size > 0) this.#unsharedFrom = undefined;
    return [...this.#open.keys()].flatMap((producerId) => this.get(producerId) ?? []);
  }

  /** The first offset of the oldest open transaction; undefined if none is open. */
  get oldestOpenOffset(): number | undefined {
    return this.#open.values().next().value;
  }

  /** When the oldest open transaction was last written to; undefined if none is open. */
  get openTransactionMs(): number | undefined {
    const [producerId] = this.#open.keys();
    return producerId === undefined ? undefined : this.get(producerId)?.lastTimestamp;
  }

  /**
   * The offset at which read_committed must stop: the start of the oldest transaction that is open
   * or whose marker is not below the high watermark yet. Infinity if there is none.
   */
  firstUndecidedOffset(highWatermark: number): number {
    if (this.#open === NONE_OPEN && this.#finished === NONE_FINISHED) return Infinity;
    this.committed(highWatermark);
    return this.#finished.reduce(
      (a, { firstOffset }) => Math.min(a, firstOffset),
      this.oldestOpenOffset ?? Number.POSITIVE_INFINITY,
    );
  }

  /** Forgets finished transactions whose markers are below the high watermark. */
  committed(highWatermark: number): void {
    const finished = this.#finished;
    if (finished.length === 0 || (finished[0] as FinishedTransaction).lastOffset >= highWatermark) {
      return;
    }
    const left = finished.findIndex(({ lastOffset }) => lastOffset >= highWatermark);
    finished.splice(0, left < 0 ? finished.length : left);
  }

  handOver(): ProducersHandover {
    return { states: this.all(), finished: this.#finished, guards: this.#guards?.all };
  }

  static resume({ states, finished, guards }: ProducersHandover): ProducerStates {
    const resumed = new ProducerStates(states);
    if (finished.length > 0) resumed.#finished = [...finished];
    resumed.#guards = guards && new TransactionGuards(guards);
    return resumed;
  }

  /**
   * Removes producer ids that have been idle for `idleMsMax`, unless they have an open transaction
   * or a record from `keptOffset` on.
   */
  expire(time: WallTime, idleMsMax: number, keptOffset = Number.POSITIVE_INFINITY): void {
    this.#guards?.expire(time, idleMsMax);
    for (const state of this.#states.values()) {
      // A marker has the broker's time, so a transactional producer needs no exemption.
      const isRecent = state.coordinatorEpoch < 0 && lastDataOffset(state) >= keptOffset;
      const isKept = isRecent || state.transactionFirstOffset >= 0;
      if (!isKept && ageOf(state.lastTimestamp, time) >= idleMsMax) {
        this.#states.delete(state.producerId);
      }
    }
  }
}

function isOpenUpTo(state: ProducerState | undefined, lastOffset: number): boolean {
  if (state === undefined || state.transactionFirstOffset < 0) return false;
  return lastDataOffset(state) === lastOffset;
}

/**
 * Applies a data batch or marker from the log to the producer states. Returns the transaction that
 * it aborts, if any.
 */
export function replay(states: ProducerStates, batch: Batch): AbortedTransaction | undefined {
  if (batch.producerId < 0) return undefined;
  const marker = readMarker(batch);
  if (marker === undefined) {
    if (!batch.isControl) states.update(batch);
    return undefined;
  }
  const firstOffset = states.end(marker);
  if (marker.isCommit || firstOffset < 0) return undefined;
  const { producerId, offset: lastOffset } = marker;
  const lastStableOffset = states.oldestOpenOffset ?? lastOffset + 1;
  return { producerId, firstOffset, lastOffset, lastStableOffset };
}
