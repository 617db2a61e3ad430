// Finds out at a start which replicas lack records that they had. The checkpoints of all log
// directories and the directory in the metadata tell what to expect before the logs are opened.

import type { NodeId, PartitionRef, Uuid } from "@odradek/base";
import { markPath, offsetsKey, partitionDirectoryName } from "@odradek/log/directories/mod";
import {
  isUnassigned,
  LOST_DIRECTORY,
  type PartitionImage,
  type TopicImage,
} from "@odradek/metadata";
import { isOffline } from "../directories/log_directories.ts";
import type { FoundDirectory } from "./found_directory.ts";
import { isNextInLine } from "./withholding.ts";

export interface NamedReplica extends PartitionRef {
  readonly topic: string;
  /**
   * The log directory with its records, if that is missing. It may only be unmounted.
   * `LOST_DIRECTORY` if its id is unknown.
   */
  readonly missingDirectory?: Uuid | undefined;
}

export interface ExpectedReplica extends NamedReplica {
  /** The checkpointed high watermark; 0 if there is none. */
  readonly highWatermark: number;
  /** A power loss cannot explain a log that ends below this offset. */
  readonly durableOffset: number;
  /** Why the replica starts empty, if it does although it existed. */
  readonly absence: string | undefined;
  /** The log directories in which a deletion just before a crash would explain its absence. */
  readonly mayBeDeletedFrom: readonly string[];
  /** Why a replica that exists may be outdated, whatever its checkpoints say. */
  readonly doubt: string | undefined;
}

export interface FoundAtStart {
  readonly nodeId: NodeId;
  readonly directories: readonly FoundDirectory[];
  /** The paths of all entries of the online log directories. */
  readonly paths: ReadonlySet<string>;
}

/** Undefined if nothing is expected of the replica, or it cannot be opened anyway. */
export function expectedReplica(
  { id: topicId, name: topic }: TopicImage,
  image: PartitionImage,
  { nodeId, directories, paths }: FoundAtStart,
): ExpectedReplica | undefined {
  const { partition } = image;
  const name = partitionDirectoryName({ topic, partition });
  const home = directories.find(({ replicas }) => replicas.has(name));
  const hasOffline = directories.some(isOffline);
  if (home === undefined && hasOffline) return undefined;
  const offsets = checkpointed(offsetsKey(topic, partition), directories);
  const assigned = image.directories[image.replicas.indexOf(nodeId)];
  const isAway = !isUnassigned(assigned) && !directories.some(({ id }) => id === assigned);
  const isStale = isAway && assigned !== LOST_DIRECTORY && mayLeadUnverified(image, nodeId);
  let absence: string | undefined;
  let doubt: string | undefined;
  let mayBeDeletedFrom: string[] = [];
  if (home === undefined) {
    if (assigned === LOST_DIRECTORY) absence = "it was offline, and has no directory";
    else if (isAway)
      absence = `its log directory ${assigned} was replaced or removed from log.dirs`;
    else if (offsets.highWatermark > 0) {
      absence = "its directory was removed";
      mayBeDeletedFrom = directories
        .filter(({ checkpoints }) => checkpoints.highWatermarks.has(offsetsKey(topic, partition)))
        .map(({ path }) => path);
    }
  } else if (isAway && hasOffline) {
    doubt = `it was last used in log directory ${assigned}, which is offline`;
  } else if (isAway && paths.has(markPath({ logDirectory: home.path, name }, "unconfirmed"))) {
    doubt = `it is the copy of an unfinished move from log directory ${assigned}, which is gone`;
  } else if (isOutdatedCopy(home, image, nodeId)) {
    doubt = `"${home.path}" was restored from a copy`;
  } else if (isStale) {
    doubt = `it was last used in log directory ${assigned}, which is missing or hidden by a mount`;
  }
  if ((absence ?? doubt) === undefined && offsets.highWatermark === 0) return undefined;
  const missingDirectory = (home === undefined && isAway) || isStale ? assigned : undefined;
  const replica = { topic, topicId, partition, missingDirectory };
  return { ...replica, ...offsets, absence, mayBeDeletedFrom, doubt };
}

/** Only the ELR proves that the broker is back with the log directories of its last run. */
function mayLeadUnverified(image: PartitionImage, nodeId: NodeId): boolean {
  return isNextInLine(image, nodeId) && !image.eligibleLeaderReplicas.includes(nodeId);
}

/** All directories count: a replica that was moved by hand left its checkpoints behind. */
function checkpointed(key: string, directories: readonly FoundDirectory[]) {
  let [highWatermark, durableOffset] = [0, 0];
  for (const { checkpoints, wasClean } of directories) {
    const committed = checkpoints.highWatermarks.get(key) ?? 0;
    const synced = wasClean ? committed : (checkpoints.recoveryPoints.get(key) ?? 0);
    highWatermark = Math.max(highWatermark, committed);
    durableOffset = Math.max(durableOffset, Math.min(committed, synced));
  }
  return { highWatermark, durableOffset };
}

/**
 * A copy of a stopped node is outdated if the node ran again afterwards. The controller then takes
 * the registration for an unclean one, which leaves the replica only as the last known leader.
 */
function isOutdatedCopy({ copy }: FoundDirectory, image: PartitionImage, nodeId: NodeId): boolean {
  if (copy === undefined) return false;
  const { isr, eligibleLeaderReplicas, lastKnownElr } = image;
  const isTrusted = isr.includes(nodeId) || eligibleLeaderReplicas.includes(nodeId);
  return copy.brokerEpoch < 0 || (lastKnownElr.includes(nodeId) && !isTrusted);
}
