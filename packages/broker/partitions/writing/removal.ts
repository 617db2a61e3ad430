// Removes records from the beginning of a partition, because a client deletes them or the topic's
// retention does not keep them. `partition.ts` calls these functions.

import type { PartitionLog } from "@odradek/log";
import { Refusal } from "@odradek/protocol/refusal";
import { checkLeader } from "../replica/checks.ts";
import type { PartitionCore } from "../core.ts";

/** As `Partition.deleteRecordsBefore`. */
export function deleteRecordsBefore(core: PartitionCore, offset: number): number {
  checkLeader(core);
  const { highWatermark, log } = core;
  const wanted = offset === DELETE_TO_HIGH_WATERMARK ? highWatermark : offset;
  if (wanted < 0 || wanted > highWatermark) throw new Refusal("OFFSET_OUT_OF_RANGE");
  if (wanted > log.startOffset) {
    log.advanceStart(wanted);
    core.wakeAll();
  }
  return wanted;
}

/** As `Partition.retain`. On a full volume it also frees what would otherwise wait. */
export function retain(core: PartitionCore, isFull: boolean): Promise<void> | undefined {
  return isFull && !core.isGone ? freeSpace(core) : removeExpired(core);
}

async function freeSpace(core: PartitionCore): Promise<void> {
  const { log } = core;
  const isAllDeleted = (): boolean => log.startOffset === log.endOffset && log.sizeBytes > 0;
  // Retention keeps the active segment even if DeleteRecords has deleted all of its records.
  if (isAllDeleted()) {
    await core.activity.writes.take(async () => {
      if (!core.isGone && isAllDeleted()) await log.roll();
    });
  }
  await removeExpired(core);
  await log.deleteRemovedFiles();
}

function removeExpired(core: PartitionCore): Promise<void> | undefined {
  const expired = core.log.expired(core.highWatermark);
  if (expired instanceof Promise) return expired.then((found) => remove(core, found));
  return expired.length === 0 ? undefined : remove(core, expired);
}

/** As `Partition.closeOverdue`. */
export async function closeOverdue(core: PartitionCore): Promise<void> {
  const { log } = core;
  if (!(await log.isOverdue())) return;
  await core.activity.writes.take(async () => {
    // An append may have rolled the segment meanwhile.
    if (!core.isGone && (await log.isOverdue())) await log.roll();
  });
}

async function remove(core: PartitionCore, expired: PartitionLog["segments"]): Promise<void> {
  const { log } = core;
  if (expired.length === 0 || core.isGone) return;
  if (expired.at(-1) === log.segments.at(-1)) {
    await core.activity.writes.take(async () => {
      // The segment may have got new records meanwhile, and is not expired then.
      const still = await log.expired(core.highWatermark);
      if (still.length === log.segments.length) await log.roll();
    });
  }
  log.removeFirst(expired);
  core.wakeAll();
}

const DELETE_TO_HIGH_WATERMARK = -1;
