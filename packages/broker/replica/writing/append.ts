// Appends batches as the leader. A client's batch is first checked, converted as the topic is
// configured, and compared with what its producer has sent before. A coordinator's is stored as it
// is.

import { duplicateOf } from "@odradek/log/producers/producer_state";
import { atMost } from "@odradek/base/async/at_most";
import { retain, SpareBuffers } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { ArrivedBatch, RejectedFirstBatches } from "../batches/first_batches.ts";
import { asStored, conversionBytes, largeAsStored } from "../batches/recompress.ts";
import { claimValidation } from "../batches/validation_budget.ts";
import { checkInSync } from "../isr/checks.ts";
import type { Replica } from "../replica.ts";
import type { ReplicaOperation } from "../states.ts";
import { type Appended, type Appending, appendedBefore } from "./appended.ts";
import { checkNoCopiedTransaction } from "./copied_producers.ts";
import { checkLeaderIn, inTurn, takingTime } from "./in_turn.ts";
import type { SharedAppend } from "./shared_write.ts";
import { store } from "./store.ts";
import type { WriteTurn } from "./write_turn.ts";

const ACKS_ALL = -1;
/** Limits the large batches of a thread, each of which occupies a thread of the pool. */
const largeBatchGate = atMost(8);
/** Keeps no buffer: it frees that of a converted batch as soon as no write uses it. */
const converted = new SpareBuffers(undefined, 0);
/** Smaller batches are validated at once. */
const BUDGETED_BYTES_MIN = 128 * 1024;

export interface ClientTerms {
  readonly acks: number;
  /** Undefined: the batch gets a write of its own. */
  readonly turn: WriteTurn | undefined;
  /** Whether the batch's transaction must be known to its coordinator (KIP-890). */
  readonly isGuarded: boolean;
  readonly rejected: RejectedFirstBatches | undefined;
}

/**
 * Appends a client's batch as the leader. Changes its bytes in place: offset and epoch, and where
 * the topic is configured so, timestamp and compression. Rejects like `Replica.check`, for too few
 * in-sync replicas if `acks` is -1, and for invalid records. Fault if the disk fails.
 */
export function appendFromClient(
  replica: Replica,
  batch: Batch,
  terms: ClientTerms,
): Appending | SharedAppend {
  // A fence makes a producer retry what it has in flight. After an error, the application would
  // send those records to the new primary, which has them already.
  if (replica.config.isFenced && replica.isLeader) {
    const producer = replica.log.producers.get(batch.producerId);
    const repeated = producer && duplicateOf(producer, batch);
    if (repeated !== undefined) return appendedBefore(repeated, batch, replica);
  }
  const { turn } = terms;
  // A batch that has to wait is judged when its turn comes.
  if (turn === undefined || replica.isWriteWaiting || batch.bytes.length >= BUDGETED_BYTES_MIN) {
    return inTurn(replica, batch, (kept) => appendWithinBudget(replica, kept, terms));
  }
  const stored = admitted(replica, batch, terms);
  const shared = stored && turn.append(replica, batch, stored);
  return shared ?? inTurn(replica, batch, () => appendAdmitted(replica, batch, stored));
}

function appendWithinBudget(replica: Replica, batch: Batch, terms: ClientTerms): Appending {
  const { length } = batch.bytes;
  const claimed = length < BUDGETED_BYTES_MIN ? undefined : claimValidation(replica.clock, length);
  if (claimed === undefined) return appendAdmitted(replica, batch, admitted(replica, batch, terms));
  const { bytes, release } = retain(batch.bytes);
  const kept = new Batch(bytes);
  const append = (): Appending => appendAdmitted(replica, kept, admitted(replica, kept, terms));
  return claimed.then(append).finally(release);
}

/** Makes of a client's batch what is written, as `asStored`. Refuses one that must not be. */
function admitted(
  replica: Replica,
  batch: Batch,
  { acks, isGuarded, rejected }: ClientTerms,
): Batch | undefined {
  try {
    replica.check("write");
    if (acks === ACKS_ALL) checkInSync(replica);
    checkNoCopiedTransaction(replica, batch.producerId);
  } catch (error) {
    if (error instanceof Refusal) rejected?.add(arrivalOf(replica, batch), error.error);
    throw error;
  }
  if (rejected?.isEmpty === false) rejected.check(arrivalOf(replica, batch));
  if (isGuarded) replica.log.producers.checkGuard(batch);
  return asStored(batch, replica.config, replica.clock.now());
}

function arrivalOf({ topicId, partition, log, clock }: Replica, batch: Batch): ArrivedBatch {
  const isKnown = log.producers.get(batch.producerId) !== undefined;
  return { topic: topicId, partition, batch, isKnown, nowMs: clock.monotonic() };
}

function appendAdmitted(replica: Replica, batch: Batch, stored: Batch | undefined): Appending {
  return stored === undefined ? appendLarge(replica, batch) : appendOnce(replica, batch, stored);
}

async function appendLarge(replica: Replica, borrowed: Batch): Promise<Appended> {
  const { bytes, release } = retain(borrowed.bytes);
  const batch = new Batch(bytes);
  const memory = replica.conversionMemory;
  let releaseStored: (() => void) | undefined;
  // The conversion's memory must not be kept from other disks during the write. A new batch needs
  // it only if the memory for Produce requests is full.
  const convert = async (): Promise<Batch | Appended> => {
    const stored = await validateLarge(replica, batch);
    if (stored === batch) return stored;
    releaseStored = memory?.tryReserveUnwritten(stored.bytes.length);
    return releaseStored === undefined ? await appendConverted(replica, batch, stored) : stored;
  };
  try {
    const wantedBytes = conversionBytes(batch, replica.config);
    const reserved = () => memory?.withReserved(wantedBytes, convert) ?? convert();
    const result = await largeBatchGate(reserved);
    if (!(result instanceof Batch)) return result;
    checkLeaderIn(replica, "any");
    return await (result === batch ? appendOnce : appendConverted)(replica, batch, result);
  } finally {
    releaseStored?.();
    release();
  }
}

function validateLarge(replica: Replica, batch: Batch): Promise<Batch> {
  const { clock, conversionMemory } = replica;
  return takingTime(replica, "any", (checkLed) => {
    const pause = async (): Promise<void> => {
      await new Promise<void>((resolve) => clock.soon(resolve));
      checkLed();
    };
    const terms = { now: clock.now(), pause, memoryBytesMax: conversionMemory?.bytesMax };
    return largeAsStored(batch, replica.config, terms);
  });
}

async function appendConverted(replica: Replica, batch: Batch, stored: Batch): Promise<Appended> {
  converted.lend(stored.bytes);
  try {
    return await appendOnce(replica, batch, stored);
  } finally {
    converted.give(stored.bytes);
  }
}

/** Appends `stored`, which was made from `batch`, unless the producer has sent `batch` before. */
function appendOnce(replica: Replica, batch: Batch, stored: Batch): Appending {
  const repeated = batch.producerId >= 0 ? replica.log.producers.check(batch) : undefined;
  if (repeated === undefined) return store(replica, stored, "any");
  return appendedBefore(repeated, batch, replica);
}

/**
 * Appends the broker's own batch as the leader of an epoch, without checking the records. Rejects
 * like `checkOwnAppend`, and with OFFSET_OUT_OF_RANGE unless the log ends at `offset`, if given.
 */
export function appendOwn(
  replica: Replica,
  batch: Batch,
  { leaderEpoch, offset }: { readonly leaderEpoch: number; readonly offset?: number },
): Appending {
  return inTurn(replica, batch, (kept) => {
    checkOwnAppend(replica, "write", leaderEpoch);
    if (offset !== undefined && offset !== replica.log.endOffset) {
      throw new Refusal("OFFSET_OUT_OF_RANGE");
    }
    replica.traffic.countOwnAppend(kept.recordCount, kept.bytes.length);
    return store(replica, kept, leaderEpoch);
  });
}

/** Rejects like `Replica.check`, with NOT_ENOUGH_REPLICAS, or with the Fault of a failed log. */
export function checkOwnAppend(
  replica: Replica,
  operation: ReplicaOperation,
  leaderEpoch: number,
): void {
  replica.check(operation, leaderEpoch);
  if (replica.log.failure !== undefined) throw replica.log.failure;
  checkInSync(replica);
}
