// Takes back a replica that a start with the wrong metadata has renamed to `-stray`. Its topic id
// identifies it. This runs at startup, before a reactor audits and opens its replicas.

import { Fault, type Files, type NodeId, type Random, type Uuid } from "@odradek/base";
import { readLogEnd } from "@odradek/log/directories/log_end";
import {
  lastWriteMs,
  offsetsKey,
  partitionDirectoryName,
  readTopicId,
  retireDirectory,
} from "@odradek/log/directories/mod";
import {
  type ClusterImage,
  isElectable,
  isUnassigned,
  type PartitionImage,
} from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import type { CheckpointEntry } from "../directories/checkpoint_files.ts";
import {
  countReplicas,
  forgetFound,
  isOffline,
  takeOffline,
} from "../directories/log_directories.ts";
import type { NamedReplica } from "../partitions/opening/replica_log.ts";
import type { FoundDirectory } from "./found_directory.ts";

export interface RestorationOptions {
  readonly nodeId: NodeId;
  readonly directories: readonly FoundDirectory[];
  readonly owns: (topicId: Uuid, partition: number) => boolean;
  /** As `CheckpointFiles.forget`. */
  readonly forget: (entry: CheckpointEntry) => Promise<void>;
  readonly files: Files;
  readonly random: Random;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
}

/** A stray directory with records of a replica that the metadata assigns to this broker. */
interface Stray extends NamedReplica {
  readonly directory: FoundDirectory;
  readonly path: string;
  readonly writtenMs: number;
  readonly image: PartitionImage;
}

/** The topic's name may have been shortened, so only the partition is taken from it. */
const STRAY = /-(\d+)\.[0-9a-f]{32}-stray$/;

export async function restoreStrays(
  cluster: ClusterImage,
  options: RestorationOptions,
): Promise<void> {
  const strays: Stray[] = [];
  for (const directory of options.directories) {
    await inDirectory(directory, options, async () => {
      for await (const stray of straysIn(directory, cluster, options)) strays.push(stray);
    });
  }
  // The newest stray of a replica is restored, and then is an obstacle to the others.
  for (const stray of strays.sort((a, b) => b.writtenMs - a.writtenMs)) {
    await inDirectory(stray.directory, options, async () => {
      const obstacle = await obstacleTo(stray, options);
      if (obstacle === undefined) return await restore(stray, options);
      const name = partitionDirectoryName(stray);
      options.logger.warn(
        `"${stray.path}" has records of ${name}, but is not restored: ${obstacle}. Delete it if ` +
          `the partition is complete. Otherwise stop all its brokers, and move ${name} away`,
      );
    });
  }
}

/** A failure takes the directory offline, so that no replica in it starts empty. */
export async function inDirectory(
  directory: FoundDirectory,
  { logger }: RestorationOptions,
  work: () => Promise<void>,
): Promise<void> {
  try {
    if (!isOffline(directory)) await work();
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    takeOffline(directory);
    const what = `Log directory "${directory.path}" is offline: cannot read or rename a replica`;
    logger.error({ err: error }, `${what}: ${error.message}`);
  }
}

async function* straysIn(
  directory: FoundDirectory,
  { topics }: ClusterImage,
  { files, nodeId, owns, logger }: RestorationOptions,
): AsyncGenerator<Stray> {
  for (const name of directory.strays ?? []) {
    const [path, partition] = [`${directory.path}/${name}`, Number(STRAY.exec(name)?.[1])];
    const topicId = await readTopicId(files, path).catch((error: unknown) => {
      logger.warn({ err: error }, `Cannot read the topic id of "${path}", so it is ignored`);
    });
    const topic = topicId === undefined || topicId === "none" ? undefined : topics.get(topicId);
    const image = topic?.partitions[partition];
    if (!topic || !image?.replicas.includes(nodeId) || !owns(topic.id, partition)) continue;
    const writtenMs = await lastWriteMs(files, path);
    if (writtenMs === undefined) continue;
    yield { topic: topic.name, topicId: topic.id, partition, directory, path, writtenMs, image };
  }
}

/** Why a stray must stay one; undefined if it can be restored. */
async function obstacleTo(stray: Stray, options: RestorationOptions): Promise<string | undefined> {
  const { directories, files, nodeId } = options;
  const { image, topicId } = stray;
  const name = partitionDirectoryName(stray);
  for (const { path, duplicates } of directories.filter(({ replicas }) => replicas.has(name))) {
    const current = `${path}/${name}`;
    if (((await readTopicId(files, current)) ?? topicId) !== topicId) continue;
    if ((await lastWriteMs(files, current)) !== undefined) return `"${current}" has records too`;
    if (duplicates?.has(name)) return `${name} is in several log directories`;
    if (image.replicas.length > 1) return "an empty replica may lead, which would truncate it";
  }
  const assigned = image.directories[image.replicas.indexOf(nodeId)];
  const isLatest = isUnassigned(assigned)
    ? !directories.some(isOffline)
    : assigned === stray.directory.id;
  if (!isLatest) return "the replica may have continued in another log directory";
  return (await mustRefetch(stray, options)) ? "the replica is fetched from its leader" : undefined;
}

/**
 * A stray may be left from an earlier assignment. If it has missed tombstones that have expired
 * since, it brings deleted keys back. So it is restored only if the partition may depend on it.
 */
async function mustRefetch(stray: Stray, { files, nodeId }: RestorationOptions): Promise<boolean> {
  const { image, directory, topic, partition, path } = stray;
  const [isNext, hasLeader] = [isElectable(image, nodeId), image.leader >= 0];
  if (image.replicas.length === 1 || (isNext && !hasLeader)) return false;
  if (!isNext && (hasLeader || image.adding.includes(nodeId))) return true;
  // The checkpoint is that of another topic with this name, or else of a log that was removed.
  if (directory.replicas.has(partitionDirectoryName(stray))) return false;
  const highWatermark = directory.checkpoints.highWatermarks.get(offsetsKey(topic, partition)) ?? 0;
  return (await readLogEnd(files, path)).endOffset < highWatermark;
}

async function restore(stray: Stray, options: RestorationOptions): Promise<void> {
  const { directories, files, forget, logger } = options;
  const { directory } = stray;
  const [name, key] = [partitionDirectoryName(stray), offsetsKey(stray.topic, stray.partition)];
  // The checkpoints may be those of another log, whose start offset would delete restored records.
  // Unless that log is still here, the audit needs its high watermark to detect an outdated stray.
  await forget({ directory: directory.id, key });
  directory.checkpoints.logStarts.delete(key);
  directory.checkpoints.recoveryPoints.delete(key);
  for (const other of directories.filter(({ replicas }) => replicas.has(name))) {
    await forget({ directory: other.id, key });
    forgetFound(other, stray);
    const moved = await retireDirectory(`${other.path}/${name}`, "stray", options);
    countReplicas(other, -1);
    logger.warn(`"${other.path}/${name}" is empty or of another topic: renamed to "${moved}"`);
  }
  await files.rename(stray.path, `${directory.path}/${name}`);
  await files.syncDirectory(directory.path);
  countReplicas(directory, 1);
  directory.replicas.add(name);
  directory.restored.add(name);
  directory.closedLogs.delete(name);
  // The log may once have been compacted, so recovery must not take a gap for a lost write.
  const { compactedTo } = directory.checkpoints;
  compactedTo.set(key, compactedTo.get(key) ?? 0);
  logger.warn(`Restored replica ${name}, which had been renamed to "${stray.path}"`);
}
