// Removes records from the beginning of a partition, because a client deletes them or the topic's
// retention does not keep them. `partition.ts` calls these functions.

import type { RetentionDeletion } from "@odradek/log/retention";
import { Refusal } from "@odradek/protocol/refusal";
import { checkLeader } from "../replica/checks.ts";
import type { PartitionCore } from "../core.ts";

/**
 * Deletes the records below an offset, or below the high watermark for -1, and returns the offset.
 * Rejects like `checkLeader`, and with OFFSET_OUT_OF_RANGE above the high watermark. A tiered log
 * is left unchanged: pass the result to `ReplicaTiering.requestStart`.
 */
export function deleteRecordsBefore(core: PartitionCore, offset: number): number {
  checkLeader(core);
  const { highWatermark, log } = core;
  const wanted = offset === DELETE_TO_HIGH_WATERMARK ? highWatermark : offset;
  if (wanted < 0 || wanted > highWatermark) throw new Refusal("OFFSET_OUT_OF_RANGE");
  if (log.tier === undefined && wanted > log.logStartOffset) {
    log.advanceStart(wanted);
    core.wakeAll();
  }
  return wanted;
}

/** As `Partition.retain`. On a full volume it also frees what would otherwise wait. */
export function retain(core: PartitionCore, isFull: boolean): Promise<void> | undefined {
  if (core.isGone) return undefined;
  return isFull ? freeSpace(core) : removeExpired(core);
}

async function freeSpace(core: PartitionCore): Promise<void> {
  const { log } = core;
  const isAllDeleted = (): boolean => log.localStartOffset === log.endOffset && log.sizeBytes > 0;
  // Retention keeps the active segment even if DeleteRecords has deleted all of its records.
  if (isAllDeleted()) {
    await core.activity.writes.take(async () => {
      if (!core.isGone && isAllDeleted()) await log.roll();
    });
  }
  if (log.tasks.isRewriting && (await log.expired(core.highWatermark)).length > 0) {
    await log.tasks.cancel("retention must free space", "compaction");
  }
  await removeExpired(core);
  await log.deleteRemovedFiles();
}

/** Most logs have nothing to remove, and should cost neither a promise nor a write queue. */
function removeExpired(core: PartitionCore): Promise<void> | undefined {
  if (core.isGone || core.log.tasks.isRewriting) return undefined;
  const expired = core.log.expired(core.highWatermark);
  const removeAny = (found: readonly unknown[]): Promise<void> | undefined =>
    found.length === 0 ? undefined : removeInTurn(core);
  return expired instanceof Promise ? expired.then(removeAny) : removeAny(expired);
}

/** Writes that are ahead in the queue can change what has expired, so the log decides again. */
function removeInTurn(core: PartitionCore): Promise<void> {
  return core.activity.writes.take(async () => {
    if (core.isGone) return;
    await core.log
      .removeExpired(core.highWatermark, (deletion) => auditDeletion(core.audit, core, deletion))
      .finally(() => core.wakeAll());
  });
}

export function auditDeletion(
  audit: PartitionCore["audit"],
  { topic: name, partition }: Pick<PartitionCore, "topic" | "partition">,
  deletion: RetentionDeletion,
): void {
  const resources = [{ type: "Topic", name, partition, values: { ...deletion } }];
  audit?.record({ kind: "retention", api: "DeleteSegments", outcome: "success", resources });
}

/** As `Partition.closeOverdue`. */
export async function closeOverdue(core: PartitionCore): Promise<void> {
  const { log } = core;
  if (!(await log.isOverdue())) return;
  await core.activity.writes.take(async () => {
    // An append may have rolled the segment meanwhile.
    if ((await log.isOverdue()) && !core.isGone) await log.roll();
  });
}

const DELETE_TO_HIGH_WATERMARK = -1;
