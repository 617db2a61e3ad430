// Writes a leader's batch to the end of the log, after `append.ts` has admitted it. Begins a new
// segment if one is due, and waits for a sync if the topic or the node asks for it.

import { retain } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { PartitionCore } from "../core.ts";
import { type Appended, type Appending, appendedAs } from "./appended.ts";
import { copyOf, type InLog, type Storing, takingTime } from "./in_turn.ts";
import { isAppendSlow, whenStaged } from "./staging.ts";

/** Sets the batch's offsets and leader epoch, and writes it. Fault if the disk fails. */
export function store(core: PartitionCore, batch: Batch): Storing {
  return core.log.mustRoll([batch]) ? rollAndWrite(core, copyOf(batch)) : write(core, batch);
}

async function rollAndWrite(core: PartitionCore, batch: Batch): Promise<InLog> {
  await takingTime(core, () => core.log.roll());
  return await write(core, batch);
}

function write(core: PartitionCore, batch: Batch): Storing {
  const { log } = core;
  batch.setBaseOffset(log.endOffset);
  batch.setLeaderEpoch(core.leaderEpoch);
  return isAppendSlow(log, batch.bytes.length) ? stageAndAppend(core, batch) : append(core, batch);
}

async function stageAndAppend(core: PartitionCore, batch: Batch): Promise<InLog> {
  const { leaderEpoch } = core;
  const { bytes, release } = retain(batch.bytes);
  const kept = new Batch(bytes);
  const stored = await whenStaged(core.log, [kept], () =>
    core.isLeaderIn(leaderEpoch) ? append(core, kept) : undefined,
  );
  // Not after a failure: a write to a hung disk may still read the buffer.
  release();
  if (stored === undefined) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  return stored;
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
