// Interprets the log directories of replicas in the metadata (KIP-858).

import { type Uuid, ZERO_UUID } from "@odradek/base";
import type { BrokerImage, PartitionImage } from "./image.ts";

/** Kafka's reserved ids: MIGRATING is 0, UNASSIGNED 1 and LOST 2. KIP-858 has other values. */
export const UNASSIGNED_DIRECTORY = "AAAAAAAAAAAAAAAAAAAAAQ" as Uuid;
const KAFKA_LOST_DIRECTORY = "AAAAAAAAAAAAAAAAAAAAAg";

/**
 * The directory to which a broker assigns a replica that must not lead. It is an ordinary id that
 * no broker registers, so Kafka's controllers consider it offline too. Metadata logs contain it.
 */
export const LOST_DIRECTORY = "odradek-offline-dir-AA" as Uuid;

/** Begins the name of a file that records lost records: see `elections/loss_marks.ts`. */
export const LOSS_MARK_PREFIX = ".odradek_lost.";

/** Whether the metadata does not say yet which directory has a replica. */
export function isUnassigned(directory: Uuid | undefined): boolean {
  return directory === undefined || directory === ZERO_UUID || directory === UNASSIGNED_DIRECTORY;
}

/** Whether a directory of a broker works. An unknown one counts as working. */
export function isOnline(directory: Uuid | undefined, { directories }: BrokerImage): boolean {
  if (directory === LOST_DIRECTORY || directory === KAFKA_LOST_DIRECTORY) return false;
  if (isUnassigned(directory) || directories.length === 0) return true;
  return directories.some((id) => id === directory);
}

/** Whether a broker takes no new replicas, since all of its directories are cordoned (KIP-1066). */
export function isCordoned({ directories, cordonedDirectories }: BrokerImage): boolean {
  const cordoned = cordonedDirectories ?? [];
  return directories.length > 0 && directories.every((id) => cordoned.includes(id));
}

/** Whether the log directory of a broker's replica works, as far as the broker has reported. */
export function isOnDisk({ replicas, directories }: PartitionImage, broker: BrokerImage): boolean {
  return isOnline(directories[replicas.indexOf(broker.id)], broker);
}
