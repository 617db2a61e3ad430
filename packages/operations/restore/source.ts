// What a restore reads: one backup point, and the user's choices. The interface has no way to
// write, and brokers never see the bucket, so a restore cannot harm its backup.

import { Fault, type PartitionRef } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { BackupPoint } from "@odradek/protocol/schemas/backup";
import type { RestoreSelection } from "./selection.ts";

export interface RestoreSource {
  readonly point: Omit<BackupPoint, "metadata" | "sealedSecrets">;
  readonly image: ClusterImage;
  /** Whether `image` includes SCRAM credentials. */
  readonly hasSecrets: boolean;
  /**
   * Yields verified, whole batches to the end of a partition; the first may lie below `offset`. The
   * caller owns each array until it takes the next. Rejects with Fault "corrupt", which names a
   * missing or damaged object, with PointDeleted, or with Fault "network". With `skipped`, it omits
   * what is damaged instead. Batches beyond the partition's end offset may follow.
   */
  read(
    partition: PartitionRef,
    offset: number,
    skipped?: (range: SkippedRange) => void,
  ): AsyncIterable<Uint8Array>;
  /** The first batch with a later timestamp, or the end; undefined if that is unknown. */
  offsetAfter?(partition: PartitionRef, timestamp: number): Promise<number | undefined>;
  /** Present if the partitions of `point` end at this time. */
  readonly asOfMs?: number | undefined;
}

/** The offsets [startOffset, endOffset), which a damaged object had. */
export interface SkippedRange {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly problem: string;
}

/** The point was deleted after it was opened, so its restore cannot be resumed. */
export class PointDeleted extends Fault {
  constructor(pointId: number, options?: ErrorOptions) {
    const message =
      `Backup point ${pointId} was deleted during the restore, by retention or by odradek ` +
      "backup delete. Delete the topics of this restore, and restore another --point. To prevent " +
      "its expiry, run odradek backup hold on the source cluster";
    super("configuration", message, options);
  }
}

export function isDamage(error: unknown): boolean {
  return error instanceof Fault && error.kind === "corrupt";
}

export interface RestoreRequest extends RestoreSelection {
  readonly source: RestoreSource;
  /** Another name for `topic`. */
  readonly as?: string | undefined;
  /** Whether an existing topic with that name is replaced. Its records are backed up first. */
  readonly replace?: boolean | undefined;
  /** Whether `replace` deletes those records without a backup. */
  readonly discardWrites?: boolean | undefined;
  /** Whether a point with exceptions is accepted, and damaged ranges are skipped. */
  readonly allowIncomplete?: boolean | undefined;
  /** Whether records are restored although clients can then read what the point's ACLs denied. */
  readonly allowAccess?: boolean | undefined;
  /** Whether the topics whose records would expire at once get `retention.ms=-1`. */
  readonly keepExpired?: boolean | undefined;
  /** Default: the original, limited to the number of live brokers. */
  readonly replicationFactor?: number | undefined;
  /** Whether topics are restored although their retention would at once delete many records. */
  readonly allowExpiry?: boolean | undefined;
  /** They override the configs of the new and incomplete topics, except `_schemas`. */
  readonly topicConfigs?: ReadonlyMap<string, string> | undefined;
}

/** Collects the sentences of a plan. */
export interface RestoreFindings {
  readonly warnings: string[];
  readonly obstacles: string[];
}
