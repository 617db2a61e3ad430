// Resolves replicas whose name exists in several log directories. The directory in the metadata
// alone cannot decide: after a start without one disk, it names the replacement, while the records
// may be on the disk that has come back.

import { Fault, type NodeId, type Uuid } from "@odradek/base";
import { parsePartitionDirectory } from "@odradek/log/directories/mod";
import { type ClusterImage, type PartitionImage, topicNamed } from "@odradek/metadata";
import type { FoundDirectory } from "./found_directory.ts";

export interface DuplicateReplica {
  readonly name: string;
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  /** The directories that may have the current topic's replica: its topic id, or none. */
  readonly current: readonly FoundDirectory[];
  /** The directories in which the name belongs to a deleted topic or an obsolete copy. */
  readonly outdated: readonly FoundDirectory[];
}

/** The duplicates among the replicas that the metadata assigns to a broker. */
export function duplicatesOf(
  directories: readonly FoundDirectory[],
  image: ClusterImage,
  nodeId: NodeId,
): DuplicateReplica[] {
  const names = new Set(directories.flatMap(({ duplicates }) => [...(duplicates?.keys() ?? [])]));
  return [...names].flatMap((name) => {
    const id = parsePartitionDirectory(name);
    const topic = id && topicNamed(image, id.topic);
    const assignment = id && topic?.partitions[id.partition];
    if (!id || !topic || !assignment?.replicas.includes(nodeId)) return [];
    const all = directories.filter(({ duplicates }) => duplicates?.has(name));
    const own = all.filter(({ duplicates }) => (duplicates?.get(name) ?? topic.id) === topic.id);
    const written = own.filter(({ emptyDuplicates }) => !emptyDuplicates?.has(name));
    const current =
      written.length > 0 ? withoutReplaced(written, assignment, nodeId) : own.slice(0, 1);
    const outdated = all.filter((directory) => !current.includes(directory));
    return [{ ...id, name, topicId: topic.id, current, outdated }];
  });
}

/**
 * Omits the copies in directories that missed the last run, if a replacement has fetched from a
 * leader since. The replacement of an only replica has other records instead.
 */
function withoutReplaced(
  copies: readonly FoundDirectory[],
  { replicas, directories }: PartitionImage,
  nodeId: NodeId,
): readonly FoundDirectory[] {
  const latest = copies.find(({ id }) => id === directories[replicas.indexOf(nodeId)])?.brokerEpoch;
  if (latest === undefined || replicas.length === 1) return copies;
  return copies.filter(({ brokerEpoch = latest }) => brokerEpoch >= latest);
}

export function isAmbiguous({ current }: DuplicateReplica): boolean {
  return current.length > 1;
}

/** Throws Fault "configuration" if a replica is in several log directories. */
export function rejectDuplicates(
  directories: readonly FoundDirectory[],
  image: ClusterImage,
  nodeId: NodeId,
): void {
  const [first, ...others] = duplicatesOf(directories, image, nodeId).filter(isAmbiguous);
  if (first === undefined) return;
  const { name, current, topicId, partition } = first;
  const assignment = image.topics.get(topicId)?.partitions[partition];
  const assigned = assignment?.directories[assignment.replicas.indexOf(nodeId)];
  const paths = current.map(
    ({ path, id }) => `"${path}/${name}"${id === assigned ? " (used last)" : ""}`,
  );
  const more = others.length > 0 ? `, and ${others.length} more partitions are duplicated` : "";
  throw new Fault(
    "configuration",
    `Cannot start broker ${nodeId}: partition ${name} is in ${paths.join(" and in ")}${more}; ` +
      "keep the one that has the records, and move the other out of the log directories",
  );
}
