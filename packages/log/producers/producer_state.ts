// What a partition remembers of one producer, how a batch changes that, and which batches it allows
// next.

import { addToSequence, type Batch, NO_SEQUENCE } from "@odradek/protocol/records/batch";
import { COPY_EPOCH_GAP } from "@odradek/protocol/records/copy_epochs";
import { Refusal } from "@odradek/protocol/refusal";

/** The window in which pipelined requests of one producer may be repeated. */
const KEPT_BATCHES = 5;

/** A batch that was appended. */
export interface KeptBatch {
  readonly firstSequence: number;
  readonly lastSequence: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** The batch's max timestamp, in ms. */
  readonly timestamp: number;
}

export interface ProducerState {
  readonly producerId: number;
  readonly epoch: number;
  /** Oldest first, at most five. */
  readonly batches: readonly KeptBatch[];
  /** The epoch of the coordinator that wrote the last marker; -1 if there was no marker. */
  readonly coordinatorEpoch: number;
  /** The timestamp of the last batch or marker, in ms. */
  readonly lastTimestamp: number;
  /** The first offset of the open transaction; -1 if there is none. */
  readonly transactionFirstOffset: number;
}

/** Returns a producer's state after a data batch. */
export function stateAfter(before: ProducerState | undefined, batch: Batch): ProducerState {
  const { producerId, producerEpoch: epoch, baseOffset, maxTimestamp } = batch;
  const known = before?.epoch === epoch ? before.batches : [];
  const kept: KeptBatch = {
    firstSequence: batch.baseSequence,
    lastSequence: batch.lastSequence,
    firstOffset: baseOffset,
    lastOffset: batch.lastOffset,
    timestamp: maxTimestamp,
  };
  const open = before?.transactionFirstOffset ?? -1;
  // In a copied log, the last marker may be from another cluster, whose coordinator epochs are
  // unrelated. The new producer epoch fences the markers of earlier transactions instead.
  const forgetsCoordinator = before?.epoch !== epoch && batch.leaderEpoch >= COPY_EPOCH_GAP;
  return {
    producerId,
    epoch,
    batches: withNewest(known, kept),
    coordinatorEpoch: forgetsCoordinator ? -1 : (before?.coordinatorEpoch ?? -1),
    lastTimestamp: maxTimestamp,
    transactionFirstOffset: open < 0 && batch.isTransactional ? baseOffset : open,
  };
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * Like `stateAfter`, but overwrites the state and its oldest batch. Returns false, and changes
 * nothing, unless the batch has the state's epoch and five batches from offset `from` on are kept.
 */
export function advanceInPlace(state: ProducerState, batch: Batch, from: number): boolean {
  const batches = state.batches as Mutable<KeptBatch>[];
  if (batches.length < KEPT_BATCHES || state.epoch !== batch.producerEpoch) return false;
  const reused = batches[0] as Mutable<KeptBatch>;
  if (reused.firstOffset < from) return false;
  const { baseOffset, maxTimestamp } = batch;
  reused.firstSequence = batch.baseSequence;
  reused.lastSequence = batch.lastSequence;
  reused.firstOffset = baseOffset;
  reused.lastOffset = batch.lastOffset;
  reused.timestamp = maxTimestamp;
  for (let i = 1; i < KEPT_BATCHES; i++) batches[i - 1] = batches[i] as KeptBatch;
  batches[KEPT_BATCHES - 1] = reused;
  const mutable: Mutable<ProducerState> = state;
  mutable.lastTimestamp = maxTimestamp;
  if (state.transactionFirstOffset < 0 && batch.isTransactional) {
    mutable.transactionFirstOffset = baseOffset;
  }
  return true;
}

/** Allocates one array of the exact size, since it stays in memory until the next batch. */
function withNewest(known: readonly KeptBatch[], newest: KeptBatch): KeptBatch[] {
  const count = Math.min(known.length, KEPT_BATCHES - 1);
  const batches = new Array<KeptBatch>(count + 1);
  for (let i = 0; i < count; i++) batches[i] = known[known.length - count + i] as KeptBatch;
  batches[count] = newest;
  return batches;
}

export function duplicateOf(state: ProducerState, batch: Batch): KeptBatch | undefined {
  if (state.epoch !== batch.producerEpoch) return undefined;
  // Nearly every batch continues the sequence, and then cannot be among the previous ones.
  const last = lastSequence(state);
  if (last !== NO_SEQUENCE && batch.baseSequence === addToSequence(last, 1)) return undefined;
  return state.batches.find(
    (kept) => kept.firstSequence === batch.baseSequence && kept.lastSequence === batch.lastSequence,
  );
}

/** Whether the batch's transaction is open in this partition. */
export function isInTransaction(
  state: ProducerState | undefined,
  { producerEpoch }: Pick<Batch, "producerEpoch">,
): boolean {
  return state !== undefined && state.transactionFirstOffset >= 0 && state.epoch === producerEpoch;
}

export function checkEpoch({ producerId, epoch: known }: ProducerState, epoch: number): void {
  if (epoch >= known) return;
  throw new Refusal(
    "INVALID_PRODUCER_EPOCH",
    `Epoch ${epoch} of producer ${producerId} is older than ${known}`,
  );
}

export function checkEpochAndSequence(state: ProducerState, batch: Batch): void {
  const { producerId, producerEpoch: epoch, baseSequence } = batch;
  checkEpoch(state, epoch);
  const last = epoch === state.epoch ? lastSequence(state) : NO_SEQUENCE;
  if (baseSequence !== (last === NO_SEQUENCE ? 0 : addToSequence(last, 1))) {
    throw new Refusal(
      "OUT_OF_ORDER_SEQUENCE_NUMBER",
      `Sequence ${baseSequence} of producer ${producerId} does not follow ${last}`,
    );
  }
}

/** The producer's last sequence number; -1 if only markers are known. */
export function lastSequence(state: ProducerState): number {
  return state.batches.at(-1)?.lastSequence ?? NO_SEQUENCE;
}

/** The last offset of the last data batch; -1 if only markers are known. */
export function lastDataOffset(state: ProducerState): number {
  return state.batches.at(-1)?.lastOffset ?? -1;
}
