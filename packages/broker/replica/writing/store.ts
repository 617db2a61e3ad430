// Writes a leader's batch to the end of the log, after `append.ts` has admitted it. Begins a new
// segment if one is due.

import { retain } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import type { Replica } from "../replica.ts";
import { type Appended, type Appending, appendedAs } from "./appended.ts";
import { checkLeaderIn, copyOf, type RequiredEpoch, takingTime } from "./in_turn.ts";
import { isAppendSlow, whenStaged } from "./staging.ts";

/** Sets the batch's offsets and leader epoch, and writes it. Fault if the disk fails. */
export function store(replica: Replica, batch: Batch, epoch: RequiredEpoch): Appending {
  if (replica.log.mustRoll([batch])) return rollAndWrite(replica, copyOf(batch), epoch);
  return write(replica, batch, epoch);
}

async function rollAndWrite(
  replica: Replica,
  batch: Batch,
  epoch: RequiredEpoch,
): Promise<Appended> {
  await takingTime(replica, epoch, () => replica.log.roll());
  return await write(replica, batch, epoch);
}

function write(replica: Replica, batch: Batch, epoch: RequiredEpoch): Appending {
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
): Promise<Appended> {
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

function append(replica: Replica, batch: Batch): Appended {
  replica.log.append([batch]);
  replica.written();
  return appendedAs(batch, replica.log);
}
