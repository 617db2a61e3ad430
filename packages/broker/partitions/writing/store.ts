// Writes a leader's batch to the end of the log, after `append.ts` has admitted it. Begins a new
// segment if one is due, and waits for a sync if the topic or the node asks for it.

import { retain } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import type { PartitionCore } from "../core.ts";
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
export function store(core: PartitionCore, batch: Batch, epoch: RequiredEpoch): Storing {
  if (core.log.mustRoll([batch])) return rollAndWrite(core, copyOf(batch), epoch);
  return write(core, batch, epoch);
}

async function rollAndWrite(
  core: PartitionCore,
  batch: Batch,
  epoch: RequiredEpoch,
): Promise<InLog> {
  await takingTime(core, epoch, () => core.log.roll());
  return await write(core, batch, epoch);
}

function write(core: PartitionCore, batch: Batch, epoch: RequiredEpoch): Storing {
  const { log } = core;
  batch.setBaseOffset(log.endOffset);
  batch.setLeaderEpoch(core.leaderEpoch);
  if (isAppendSlow(log, batch.bytes.length)) return stageAndAppend(core, batch, epoch);
  return append(core, batch);
}

async function stageAndAppend(
  core: PartitionCore,
  batch: Batch,
  epoch: RequiredEpoch,
): Promise<InLog> {
  const { leaderEpoch } = core;
  const { bytes, release } = retain(batch.bytes);
  const kept = new Batch(bytes);
  const stored = await whenStaged(core.log, [kept], () =>
    core.isLeaderIn(leaderEpoch) ? append(core, kept) : undefined,
  );
  try {
    if (stored !== undefined) return stored;
    checkLeaderIn(core, epoch);
    // The staged bytes had the previous leader epoch.
    return await write(core, kept, epoch);
  } finally {
    // Not if `whenStaged` fails: a write to a hung disk may still read the buffer.
    release();
  }
}

function append(core: PartitionCore, batch: Batch): InLog {
  const { log } = core;
  log.append([batch]);
  core.advance();
  core.wakeFollowers();
  return { result: synced(core, appendedAs(batch, log)) };
}

/** Returns the answer, or a promise of it if the append has to be synced first. */
export function synced(core: PartitionCore, appended: Appended): Appending {
  const flushed = core.flushed(appended.nextOffset);
  return flushed === undefined ? appended : flushed.then(() => appended);
}
