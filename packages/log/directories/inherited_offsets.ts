// Checkpoint files name partitions by their topic's name. When Kafka deletes a topic, its high
// watermarks stay until the next checkpoint. If it recreates the topic and is killed before then,
// the new replica seems to have lost records.

import type { DirectoryEntry, Files } from "@odradek/base";
import { HIGH_WATERMARK_FILE, offsetsKey } from "./checkpoints.ts";
import type { Checkpoints } from "./directory.ts";
import {
  doomedDirectoryName,
  isDoomedDirectory,
  parsePartitionDirectory,
  readTopicId,
  replicaNames,
  topicIdPath,
} from "./partition_directory.ts";

const HEX = /[0-9a-f]{32}(?=-delete$)/;
const NO_HEX = "0".repeat(32);

/**
 * Leaves out the high watermark of each replica that is newer than the checkpoint file, and beside
 * which a deleted one has the same name and another topic id.
 */
export async function withoutInheritedOffsets(
  files: Files,
  { path, entries }: { readonly path: string; readonly entries: readonly DirectoryEntry[] },
  checkpoints: Checkpoints,
): Promise<Checkpoints> {
  const doomed = entries.map(({ name }) => name).filter(isDoomedDirectory);
  if (doomed.length === 0) return checkpoints;
  const byName = Map.groupBy(doomed, (name) => name.replace(HEX, NO_HEX));
  const checkpointMs = files.modifiedMs(`${path}/${HIGH_WATERMARK_FILE}`) ?? Infinity;
  const highWatermarks = new Map(checkpoints.highWatermarks);
  for (const name of replicaNames(entries)) {
    const deleted = byName.get(doomedDirectoryName(name, { hex: NO_HEX, fate: "delete" }));
    if (deleted === undefined) continue;
    const directory = `${path}/${name}`;
    if ((files.modifiedMs(topicIdPath(directory)) ?? -Infinity) < checkpointMs) continue;
    const ids = [await readTopicId(files, directory)];
    for (const one of deleted) ids.push(await readTopicId(files, `${path}/${one}`));
    const isRecreated = new Set(ids.filter((id) => id !== undefined && id !== "none")).size > 1;
    const { topic = "", partition = 0 } = parsePartitionDirectory(name) ?? {};
    if (isRecreated) highWatermarks.delete(offsetsKey(topic, partition));
  }
  return { ...checkpoints, highWatermarks };
}
