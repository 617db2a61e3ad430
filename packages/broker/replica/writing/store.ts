// Writes a leader's batch to the end of the log, after `append.ts` has admitted it. Begins a new
// segment if one is due, and waits for a sync if the topic or the node asks for it.

import { retain } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import type { Replica } from "../replica.ts";
import { type Appended, type Appending, appendedAs } from "./appended.ts";
import {
  checkLeaderIn,
  copyOf,
  type InLog,
  type RequiredEpoch,
  type Storing,
  takingTime,
} from "./in_turn.ts";
import { isAppendSlow, whenStaged } from "./staging.ts";

/** Sets the batch's offsets and leader epoch, and writes it. Fault if the disk fails. */
export function store(replica: Replica, batch: Batch, epoch: RequiredEpoch): Storing {
  if (replica.log.mustRoll([batch])) return rollAndWrite(replica, copyOf(batch), epoch);
  return write(replica, batch, epoch);
}

async function rollAndWrite(replica: Replica, batch: Batch, epoch: RequiredEpoch): Promise<InLog> {
  await takingTime(replica, epoch, () => replica.log.roll());
  return await write(replica, batch, epoch);
}

function write(replica: Replica, batch: Batch, epoch: RequiredEpoch): Storing {
  const { log } = replica;
  batch.setBaseOffset(log.endOffset);
  batch.setLeaderEpoch(replica.leaderEpoch);
  if (isAppendSlow(log, batch.bytes.length)) return stageAndAppend(replica, batch, epoch);
  return append(replica, batch);
}

async function stageAndAppend(
  replica: Replica,
  batch: Batch,
  epoch: RequiredEpoch,
): Promise<InLog> {
  const { leaderEpoch } = replica;
  const { bytes, release } = retain(batch.bytes);
  const kept = new Batch(bytes);
  const stored = await whenStaged(replica.log, [kept], () =>
    replica.isLeaderIn(leaderEpoch) ? append(replica, kept) : undefined,
  );
  try {
    if (stored !== undefined) return stored;
    checkLeaderIn(replica, epoch);
    // The staged bytes had the previous leader epoch.
    return await write(replica, kept, epoch);
  } finally {
    // Not if `whenStaged` fails: a write to a hung disk may still read the buffer.
    release();
  }
}

function append(replica: Replica, batch: Batch): InLog {
  const { log } = replica;
  log.append([batch]);
  replica.advance();
  replica.wakeFollowers();
  return { result: synced(replica, appendedAs(batch, log)) };
}

/** Returns the answer, or a promise of it if the append has to be synced first. */
export function synced(replica: Replica, appended: Appended): Appending {
  const flushed = replica.flushed(appended.nextOffset);
  return flushed === undefined ? appended : flushed.then(() => appended);
}
