// Removes records from the beginning of a partition, because a client deletes them or the topic's
// retention does not keep them.

import type { Clock } from "@odradek/base";
import type { RetentionDeletion } from "@odradek/log/retention";
import { Refusal } from "@odradek/protocol/refusal";
import { isFull } from "../../directories/free_space.ts";
import type { Replica } from "../replica.ts";

/**
 * Deletes the records below an offset, or below the high watermark for -1, and returns the offset.
 * Rejects like `Replica.check`, and with OFFSET_OUT_OF_RANGE above the high watermark. A tiered log
 * is left unchanged: pass the result to `ReplicaTiering.requestStart`.
 */
export function deleteRecordsBefore(replica: Replica, offset: number): number {
  replica.check("lead");
  const { highWatermark, log } = replica;
  const wanted = offset === DELETE_TO_HIGH_WATERMARK ? highWatermark : offset;
  if (wanted < 0 || wanted > highWatermark) throw new Refusal("OFFSET_OUT_OF_RANGE");
  if (log.tier === undefined && wanted > log.logStartOffset) {
    log.advanceStart(wanted);
    replica.wakeAll();
  }
  return wanted;
}

/**
 * Removes the segments that the topic's retention does not keep. On a full volume it also frees
 * what would otherwise wait. Returns undefined if there are none. Fault if the disk fails.
 */
export function applyRetention(replica: Replica): Promise<void> | undefined {
  if (replica.isGone) return undefined;
  if (replica.tiering !== undefined) return replica.tiering.retain();
  return isFull(replica.directory) ? freeSpace(replica) : removeExpired(replica);
}

/** Whether a feature postpones retention and compaction. A full volume overrides that. */
export function isCleanupHeld({ cleanupHeldUntilMs, directory }: Replica, clock: Clock): boolean {
  return cleanupHeldUntilMs > clock.monotonic() && !isFull(directory);
}

async function freeSpace(replica: Replica): Promise<void> {
  const { log } = replica;
  const isAllDeleted = (): boolean => log.localStartOffset === log.endOffset && log.sizeBytes > 0;
  // Retention keeps the active segment even if DeleteRecords has deleted all of its records.
  if (isAllDeleted()) {
    await replica.activity.writes.take(async () => {
      if (!replica.isGone && isAllDeleted()) await log.roll();
    });
  }
  if (log.tasks.isRewriting && (await log.expired(replica.highWatermark)).length > 0) {
    await log.tasks.cancel("retention must free space", "compaction");
  }
  await removeExpired(replica);
  await log.deleteRemovedFiles();
}

/** Most logs have nothing to remove, and should cost neither a promise nor a write queue. */
function removeExpired(replica: Replica): Promise<void> | undefined {
  if (replica.isGone || replica.log.tasks.isRewriting) return undefined;
  const expired = replica.log.expired(replica.highWatermark);
  const removeAny = (found: readonly unknown[]): Promise<void> | undefined =>
    found.length === 0 ? undefined : removeInTurn(replica);
  return expired instanceof Promise ? expired.then(removeAny) : removeAny(expired);
}

/** Writes that are ahead in the queue can change what has expired, so the log decides again. */
function removeInTurn(replica: Replica): Promise<void> {
  return replica.activity.writes.take(async () => {
    if (replica.isGone) return;
    await replica.log
      .removeExpired(replica.highWatermark, (deletion) =>
        auditDeletion(replica.audit, replica, deletion),
      )
      .finally(() => replica.wakeAll());
  });
}

export function auditDeletion(
  audit: Replica["audit"],
  { topic: name, partition }: Pick<Replica, "topic" | "partition">,
  deletion: RetentionDeletion,
): void {
  const resources = [{ type: "Topic", name, partition, values: { ...deletion } }];
  audit?.record({ kind: "retention", api: "DeleteSegments", outcome: "success", resources });
}

/** Rolls the last segment if compaction, which leaves it out, has waited for it for too long. */
export async function closeOverdue(replica: Replica): Promise<void> {
  const { log } = replica;
  if (!(await log.isOverdue())) return;
  await replica.activity.writes.take(async () => {
    // An append may have rolled the segment meanwhile.
    if ((await log.isOverdue()) && !replica.isGone) await log.roll();
  });
}

const DELETE_TO_HIGH_WATERMARK = -1;
