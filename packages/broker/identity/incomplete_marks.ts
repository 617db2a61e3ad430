// An empty file for each withheld replica, so that it stays withheld after a restart: by then its
// log and its checkpoints agree again. Kafka and older releases ignore these files.

import { type Files, isUuid, type PartitionRef } from "@odradek/base";

const PREFIX = ".odradek_incomplete";

export function markName({ topicId, partition }: PartitionRef): string {
  return `${PREFIX}.${topicId}.${partition}`;
}

/** Undefined if the name is not that of a mark. */
export function parseMarkName(name: string): PartitionRef | undefined {
  if (!name.startsWith(`${PREFIX}.`)) return undefined;
  const [, topicId = "", partition] = /^(.+)\.(\d+)$/.exec(name.slice(PREFIX.length + 1)) ?? [];
  return isUuid(topicId) ? { topicId, partition: Number(partition) } : undefined;
}

export interface MarkChange extends PartitionRef {
  /** The path of the log directory. */
  readonly path: string;
  readonly isMarked: boolean;
}

/** Resolves when the changes survive a power loss. Fault if a disk fails. */
export async function changeMarks(files: Files, changes: readonly MarkChange[]): Promise<void> {
  for (const { path, topicId, partition, isMarked } of changes) {
    const file = `${path}/${markName({ topicId, partition })}`;
    if (isMarked) await files.writeWhole(file, new Uint8Array(0), { isSynced: false });
    else await files.remove(file);
  }
  for (const path of new Set(changes.map((one) => one.path))) await files.syncDirectory(path);
}
