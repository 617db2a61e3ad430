// Resolves replicas whose name exists in several log directories. The directory in the metadata
// alone cannot decide: after a start without one disk, it names the replacement, while the records
// may be on the disk that has come back. So the logs are compared first.

import { Fault, type NodeId, type Uuid } from "@odradek/base";
import { parsePartitionDirectory } from "@odradek/log/directories/mod";
import { LeaderEpochs } from "@odradek/log/epochs";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import type { FoundCopy, FoundDirectory } from "./found_directory.ts";

export interface DuplicateReplica {
  readonly name: string;
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  /** The directories that may have the current topic's replica: its topic id, or none. */
  readonly current: readonly FoundDirectory[];
  /** The directories in which the name belongs to a deleted topic or an obsolete copy. */
  readonly outdated: readonly FoundDirectory[];
  /** The directory in the metadata, if it has a copy of the current topic's replica. */
  readonly usedLast: FoundDirectory | undefined;
}

interface Copy extends FoundCopy {
  readonly directory: FoundDirectory;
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
    const copies = all
      .map((directory) => ({ ...(directory.duplicates?.get(name) as FoundCopy), directory }))
      .filter(({ topicId = topic.id }) => topicId === topic.id);
    const assigned = assignment.directories[assignment.replicas.indexOf(nodeId)];
    const last = copies.find(({ directory }) => directory.id === assigned);
    const best = bestCopies(copies, last, assignment.replicas.length > 1);
    const current = best.map(({ directory }) => directory);
    const outdated = all.filter((directory) => !current.includes(directory));
    return [{ ...id, name, topicId: topic.id, current, outdated, usedLast: last?.directory }];
  });
}

/**
 * If the copies have diverged, the one used last has followed the latest leader, even if the other
 * ends with uncommitted records of a higher epoch. Those of an only replica may all have
 * acknowledged records, so the operator must choose.
 */
function bestCopies(
  copies: readonly Copy[],
  last: Copy | undefined,
  isReplicated: boolean,
): Copy[] {
  const best = copies.filter((copy) => !copies.some((one) => continues(one, copy, isReplicated)));
  if (!isReplicated && best.some(({ endOffset }) => endOffset > 0)) return best;
  if (last !== undefined && best.includes(last)) return [last];
  return best.sort((a, b) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset).slice(0, 1);
}

/** Whether `longer` ends later, and `shorter` could follow it without a truncation (KIP-101). */
function continues(longer: Copy, shorter: Copy, isReplicated: boolean): boolean {
  const { endOffset, lastEpoch } = shorter;
  if (endOffset >= longer.endOffset) return false;
  if (lastEpoch < 0) return isReplicated || endOffset === 0;
  const epochs = new LeaderEpochs(longer.epochs);
  // The replacement of an only replica starts at offset 0, so only an overlap proves one history.
  if (!isReplicated) return epochs.epochAt(endOffset - 1) === lastEpoch;
  const end = epochs.endOffsetFor(lastEpoch, longer.endOffset);
  return end.epoch === lastEpoch && end.endOffset >= endOffset;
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
  const { name, current, usedLast } = first;
  const paths = current.map(({ path, id, duplicates }) => {
    const end = `end offset ${duplicates?.get(name)?.endOffset}`;
    return `"${path}/${name}"${id === usedLast?.id ? " (used last)" : ""} with ${end}`;
  });
  const more = others.length > 0 ? `, and ${others.length} more partitions are duplicated` : "";
  throw new Fault(
    "configuration",
    `Cannot start broker ${nodeId}: partition ${name} is in ${paths.join(" and in ")}${more}; ` +
      "each may have acknowledged records that the other lacks. Move one out of the log " +
      "directories without deleting it: `odradek dump-log` prints its records",
  );
}
