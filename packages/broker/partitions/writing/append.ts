// Appends batches as the leader. A client's batch is first checked, converted as the topic is
// configured, and compared with what its producer has sent before. A coordinator's is stored as it
// is. `partition.ts` calls these functions.

import { retain } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { AtOnce } from "../batches/at_once.ts";
import type { ArrivedBatch, RejectedFirstBatches } from "../batches/first_batches.ts";
import { asStored, largeAsStored } from "../batches/recompress.ts";
import { claimValidation } from "../batches/validation_budget.ts";
import type { PartitionCore } from "../core.ts";
import { checkInSync, checkLeader, checkWritable } from "../replica/checks.ts";
import { type Appending, appendedBefore } from "./appended.ts";
import { checkNoCopiedTransaction } from "./copied_producers.ts";
import { copyOf, inTurn, type InLog, type Storing, takingTime } from "./in_turn.ts";
import type { SharedAppend } from "./shared_write.ts";
import { store, synced } from "./store.ts";
import type { WriteTurn } from "./write_turn.ts";

const ACKS_ALL = -1;
/** Bounds those of a thread: each may take a few megabytes for many seconds. */
const LARGE_BATCHES = new AtOnce(8);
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

/** As `Partition.appendProduced`. */
export function appendFromClient(
  core: PartitionCore,
  batch: Batch,
  terms: ClientTerms,
): Appending | SharedAppend {
  const { turn } = terms;
  // A batch that has to wait is judged when its turn comes.
  if (turn === undefined || core.isWriteWaiting || batch.bytes.length >= BUDGETED_BYTES_MIN) {
    return inTurn(core, batch, (kept) => appendWithinBudget(core, kept, terms));
  }
  const stored = admitted(core, batch, terms);
  const shared = stored && turn.append(core, batch, stored);
  return shared ?? inTurn(core, batch, () => appendAdmitted(core, batch, stored));
}

function appendWithinBudget(core: PartitionCore, batch: Batch, terms: ClientTerms): Storing {
  const { length } = batch.bytes;
  const claimed = length < BUDGETED_BYTES_MIN ? undefined : claimValidation(core.clock, length);
  if (claimed === undefined) return appendAdmitted(core, batch, admitted(core, batch, terms));
  const { bytes, release } = retain(batch.bytes);
  const kept = new Batch(bytes);
  const append = (): Storing => appendAdmitted(core, kept, admitted(core, kept, terms));
  return claimed.then(append).finally(release);
}

/** Makes of a client's batch what is written, as `asStored`. Refuses one that must not be. */
function admitted(
  core: PartitionCore,
  batch: Batch,
  { acks, isGuarded, rejected }: ClientTerms,
): Batch | undefined {
  try {
    checkLeader(core);
    checkWritable(core);
    if (acks === ACKS_ALL) checkInSync(core);
    checkNoCopiedTransaction(core, batch.producerId);
  } catch (error) {
    if (error instanceof Refusal) rejected?.add(arrivalOf(core, batch), error.error);
    throw error;
  }
  if (rejected?.isEmpty === false) rejected.check(arrivalOf(core, batch));
  if (isGuarded) core.log.producers.checkGuard(batch);
  return asStored(batch, core.config, core.clock.now());
}

function arrivalOf({ topicId, partition, log, clock }: PartitionCore, batch: Batch): ArrivedBatch {
  const isKnown = log.producers.get(batch.producerId) !== undefined;
  return { topic: topicId, partition, batch, isKnown, nowMs: clock.monotonic() };
}

function appendAdmitted(core: PartitionCore, batch: Batch, stored: Batch | undefined): Storing {
  return stored === undefined ? appendLarge(core, copyOf(batch)) : appendOnce(core, batch, stored);
}

async function appendLarge(core: PartitionCore, batch: Batch): Promise<InLog> {
  const { clock } = core;
  const stored = await takingTime(core, "any", (checkLed) => {
    const pause = async (): Promise<void> => {
      await new Promise<void>((resolve) => clock.soon(resolve));
      checkLed();
    };
    const terms = { now: clock.now(), pause };
    return LARGE_BATCHES.take(() => largeAsStored(batch, core.config, terms));
  });
  return await appendOnce(core, batch, stored);
}

/** Appends `stored`, which was made from `batch`, unless the producer has sent `batch` before. */
function appendOnce(core: PartitionCore, batch: Batch, stored: Batch): Storing {
  const repeated = batch.producerId >= 0 ? core.log.producers.check(batch) : undefined;
  if (repeated === undefined) return store(core, stored, "any");
  return { result: synced(core, appendedBefore(repeated, batch, core)) };
}

/** As `Partition.appendOwn`. */
export function appendOwn(
  core: PartitionCore,
  batch: Batch,
  { leaderEpoch, offset }: { readonly leaderEpoch: number; readonly offset: number | undefined },
): Appending {
  return inTurn(core, batch, (kept) => {
    checkOwnAppend(core, leaderEpoch);
    checkWritable(core);
    if (offset !== undefined && offset !== core.log.endOffset) {
      throw new Refusal("OFFSET_OUT_OF_RANGE");
    }
    return store(core, kept, leaderEpoch);
  });
}

/** As `Partition.checkOwnAppend`. */
export function checkOwnAppend(core: PartitionCore, leaderEpoch: number): void {
  checkLeader(core, leaderEpoch);
  if (core.log.failure !== undefined) throw core.log.failure;
  checkInSync(core);
}
