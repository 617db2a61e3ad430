// Collects the evidence for `directories/recovery_table.ts` at a start: from the metadata, the
// checkpoints and the entries of all log directories. It changes nothing.

import { Fault, type Files, idKeyOf, type NodeId, type Uuid } from "@odradek/base";
import {
  doomedDirectoryName,
  isDoomedDirectory,
  offsetsKey,
  partitionDirectoryName,
} from "@odradek/log/directories/mod";
import {
  type ClusterImage,
  isElectable,
  isUnassigned,
  LOST_DIRECTORY,
  type PartitionImage,
  storedTopicConfigs,
  type TopicImage,
} from "@odradek/metadata";
import { copySourceOf } from "@odradek/metadata/copies";
import type { Logger } from "@odradek/network";
import { isOffline } from "../directories/log_directories.ts";
import type { Evidence } from "../directories/recovery_table.ts";
import type { NamedReplica } from "../partitions/opening/replica_log.ts";
import type { FoundDirectory } from "./found_directory.ts";
import { parseMarkName, readMark } from "./incomplete_marks.ts";

export interface EvidenceOptions {
  readonly nodeId: NodeId;
  readonly directories: readonly FoundDirectory[];
  readonly owns: (topicId: Uuid, partition: number) => boolean;
  readonly files: Files;
  readonly logger: Pick<Logger, "error">;
}

export interface FoundReplica extends NamedReplica {
  readonly evidence: Evidence;
  /** The missing log directory that its mark names. */
  readonly awaited: Uuid | undefined;
}

export interface FoundAtStart {
  readonly replicas: readonly FoundReplica[];
  /** The paths of the marks whose directory is back, or whose replica is no longer assigned. */
  readonly obsoleteMarks: readonly string[];
}

interface Mark {
  readonly paths: string[];
  awaited: Uuid | undefined;
}

interface Listing {
  /** The marks of the reactor's replicas, by `idKeyOf`. */
  readonly marks: Map<string, Mark>;
  /** The paths of the `-delete` directories, with `NO_HEX` in their names. */
  readonly deleted: Set<string>;
}

const NO_HEX = "0".repeat(32);

export async function collectEvidence(
  cluster: ClusterImage,
  options: EvidenceOptions,
): Promise<FoundAtStart> {
  const { nodeId, owns, directories } = options;
  const { marks, deleted } = await listDirectories(options);
  const replicas: FoundReplica[] = [];
  for (const topic of cluster.topics.values()) {
    for (const image of topic.partitions) {
      if (!image.replicas.includes(nodeId) || !owns(topic.id, image.partition)) continue;
      const replica = { topic: topic.name, topicId: topic.id, partition: image.partition };
      const found = marks.size === 0 ? undefined : marks.get(idKeyOf(replica));
      const isBack = found !== undefined && hasReplica(directories, found.awaited, replica);
      if (found !== undefined && !isBack) marks.delete(idKeyOf(replica));
      const mark = isBack ? undefined : found;
      const evidence = evidenceOf({ cluster, topic, image }, { mark, deleted }, options);
      replicas.push({ ...replica, evidence, awaited: mark?.awaited });
    }
  }
  return { replicas, obsoleteMarks: [...marks.values()].flatMap(({ paths }) => paths) };
}

async function listDirectories(options: EvidenceOptions): Promise<Listing> {
  const { directories, files, owns, logger } = options;
  const listing: Listing = { marks: new Map(), deleted: new Set() };
  for (const { path } of directories.filter((directory) => !isOffline(directory))) {
    const entries = await files.list(path).catch((error: unknown) => {
      if (!(error instanceof Fault)) throw error;
      logger.error({ err: error }, `Cannot check the replicas in "${path}": ${error.message}`);
    });
    for (const { name } of entries ?? []) {
      if (isDoomedDirectory(name)) {
        listing.deleted.add(`${path}/${name.replace(/[0-9a-f]{32}(?=-delete$)/, NO_HEX)}`);
      }
      const marked = parseMarkName(name);
      if (marked === undefined || !owns(marked.topicId, marked.partition)) continue;
      const mark = listing.marks.getOrInsert(idKeyOf(marked), { paths: [], awaited: undefined });
      mark.paths.push(`${path}/${name}`);
      // Several log directories can have the mark, and one copy may be unreadable.
      mark.awaited ??= await readMark(files, `${path}/${name}`);
    }
  }
  return listing;
}

/** A duplicate that has superseded the original lacks none of its committed records. */
function hasReplica(all: readonly FoundDirectory[], id: Uuid | undefined, replica: NamedReplica) {
  const [directory, name] = [all.find((one) => one.id === id), partitionDirectoryName(replica)];
  return directory?.replicas.has(name) === true || directory?.duplicates?.has(name) === true;
}

function evidenceOf(
  { cluster, topic, image }: { cluster: ClusterImage; topic: TopicImage; image: PartitionImage },
  { mark, deleted }: { readonly mark: Mark | undefined; readonly deleted: Listing["deleted"] },
  { nodeId, directories }: EvidenceOptions,
): Evidence {
  const name = partitionDirectoryName({ topic: topic.name, partition: image.partition });
  const key = offsetsKey(topic.name, image.partition);
  const assignedId = image.directories[image.replicas.indexOf(nodeId)];
  const assigned = directories.find(({ id }) => id === assignedId);
  const home = directories.find(({ replicas }) => replicas.has(name));
  const hasOfflineDirectory = directories.some(isOffline);
  const wasOffline = assignedId === LOST_DIRECTORY;
  // An abandoned move leaves a `-delete` directory too, but in its destination.
  const isDeletedFrom = ({ path, checkpoints }: FoundDirectory): boolean =>
    checkpoints.highWatermarks.has(key) &&
    deleted.has(`${path}/${doomedDirectoryName(name, { hex: NO_HEX, fate: "delete" })}`);
  return {
    log: home !== undefined ? "unread" : hasOfflineDirectory ? "hidden" : "absent",
    isOnlyReplica: image.replicas.length === 1,
    hasSource: copySourceOf(storedTopicConfigs(cluster, topic.name)) !== undefined,
    ...checkpointed(key, directories),
    missingDirectory: assigned || wasOffline || isUnassigned(assignedId) ? undefined : assignedId,
    wasOffline,
    hasOfflineDirectory,
    // Only the ELR proves that the broker is back with the log directories of its last run.
    mayLeadUnverified: isElectable(image, nodeId) && !image.eligibleLeaderReplicas.includes(nodeId),
    wasDeleted: home === undefined && directories.some(isDeletedFrom),
    isUnfinishedMove: home?.unfinishedMoves?.has(name) === true,
    isOutdatedCopy: home !== undefined && isOutdatedCopy(home, image, nodeId),
    mark: mark && (mark.awaited === undefined ? "incomplete" : "waiting"),
  };
}

/** All directories count: a replica that was moved by hand left its checkpoints behind. */
function checkpointed(key: string, directories: readonly FoundDirectory[]) {
  let [committedOffset, durableOffset] = [0, 0];
  for (const { checkpoints, wasClean } of directories) {
    const committed = checkpoints.highWatermarks.get(key) ?? 0;
    const synced = wasClean ? committed : (checkpoints.recoveryPoints.get(key) ?? 0);
    committedOffset = Math.max(committedOffset, committed);
    durableOffset = Math.max(durableOffset, Math.min(committed, synced));
  }
  return { committedOffset, durableOffset };
}

/**
 * A copy of a stopped node is outdated if the node ran again afterwards. The controller then takes
 * the registration for an unclean one, which leaves the replica only in the last known ELR.
 */
function isOutdatedCopy({ copy }: FoundDirectory, image: PartitionImage, nodeId: NodeId): boolean {
  if (copy === undefined) return false;
  const { isr, eligibleLeaderReplicas, lastKnownElr } = image;
  const isTrusted = isr.includes(nodeId) || eligibleLeaderReplicas.includes(nodeId);
  return copy.brokerEpoch < 0 || (lastKnownElr.includes(nodeId) && !isTrusted);
}
