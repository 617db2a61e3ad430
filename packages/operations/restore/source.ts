// What a restore reads: one backup point, and the user's choices. The interface has no way to
// write, and brokers never see the bucket, so a restore cannot harm its backup.

import { Fault, type PartitionRef } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { BackupPoint } from "@odradek/protocol/schemas/backup";

export interface RestoreSource {
  readonly point: Omit<BackupPoint, "metadata" | "sealedSecrets">;
  readonly image: ClusterImage;
  /** Whether `image` includes SCRAM credentials. */
  readonly hasSecrets: boolean;
  /**
   * Yields verified, whole batches to the end of a partition; the first may lie below `offset`. The
   * caller owns each array until it takes the next. Rejects with Fault "corrupt", which names a
   * missing or damaged object, with PointDeleted, or with Fault "network".
   */
  read(partition: PartitionRef, offset: number): AsyncIterable<Uint8Array>;
}

/** The point was deleted after it was opened, so its restore cannot be resumed. */
export class PointDeleted extends Fault {
  constructor(pointId: number, options?: ErrorOptions) {
    const message =
      `Backup point ${pointId} was deleted during the restore, by retention or by odradek ` +
      "backup delete. Delete the topics of this restore, and restore another --point. To suspend " +
      "retention meanwhile, set odradek.backup.retention.ms=-1 on the source cluster";
    super("configuration", message, options);
  }
}

export function isDamage(error: unknown): boolean {
  return error instanceof Fault && error.kind === "corrupt";
}

export interface RestoreRequest {
  readonly source: RestoreSource;
  /** Absent: the whole cluster. */
  readonly topic?: string | undefined;
  /** Another name for `topic`. */
  readonly as?: string | undefined;
  /** Whether the group offsets of `topic` are restored. Those of a cluster always are. */
  readonly withOffsets?: boolean | undefined;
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
