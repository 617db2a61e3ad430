// Deletes the files of a dropped replica. Renames its directory at once, so that the name is free,
// and removes it later. Until then an operator who deleted a topic by mistake can save the files.

import { reason } from "@odradek/base";
import { partitionDirectoryName, readTopicId } from "@odradek/log";
import { isFull } from "../../directories/free_space.ts";
import { isOffline } from "../../directories/log_directories.ts";
import type { Replica } from "../../replica/replica.ts";
import type { ReplicaLocation } from "../offline/outage.ts";
import { moveAway, type ReplicaDisk } from "../opening/replica_log.ts";
import type { PartitionsOptions } from "../partitions_options.ts";
import { removeReplicaDirectory } from "./leftovers.ts";

type DeletionOptions = Pick<PartitionsOptions, "config" | "warn">;

/** Resolves when the name is free. Never rejects, but logs a warning if something fails. */
export async function deleteReplica(
  partition: Replica,
  disk: ReplicaDisk,
  options: DeletionOptions,
): Promise<void> {
  try {
    await partition.log.tasks.close();
    await partition.holdWrites();
    await partition.log.abandon();
    if (!isOffline(partition.directory)) await deleteLater(partition, disk, options);
  } catch (error) {
    const name = partitionDirectoryName(partition);
    options.warn(`Cannot delete partition ${name}: ${reason(error)}`, error);
  }
}

/**
 * As `deleteReplica`, for a replica that could not be opened. Leaves a directory alone unless it
 * names the replica's topic.
 */
export async function deleteUnopened(
  replica: ReplicaLocation,
  disk: ReplicaDisk,
  options: DeletionOptions,
): Promise<void> {
  const name = partitionDirectoryName(replica);
  try {
    if (isOffline(replica.directory)) return;
    const topicId = await readTopicId(disk.context.files, `${replica.directory.path}/${name}`);
    if (topicId === replica.topicId) await deleteLater(replica, disk, options);
  } catch (error) {
    options.warn(`Cannot delete partition ${name}: ${reason(error)}`, error);
  }
}

async function deleteLater(
  replica: ReplicaLocation,
  disk: ReplicaDisk,
  { config, warn }: DeletionOptions,
): Promise<void> {
  const { files, clock } = disk.context;
  const path = `${replica.directory.path}/${partitionDirectoryName(replica)}`;
  const doomed = await moveAway(path, "delete", disk);
  // The delay is the node's, since the topic's own configuration is deleted already.
  const delayMs = config().value("log.segment.delete.delay.ms");
  clock.schedule(isFull(replica.directory) ? 0 : delayMs, () => {
    removeReplicaDirectory(files, doomed).catch((error: unknown) =>
      warn(`Cannot remove "${doomed}"`, error),
    );
  });
}
