// A file for each withheld replica, so that it stays withheld after a restart: by then its log and
// its checkpoints agree again. It contains the id of the replica's missing log directory, if there
// is one. Kafka and older releases ignore these files.

import { Fault, type Files, isUuid, type PartitionRef, type Uuid } from "@odradek/base";
import { readText } from "@odradek/log";
import { LOSS_MARK_PREFIX } from "@odradek/metadata/directories";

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

/** The missing log directory that a mark names. An unreadable mark only withholds its replica. */
export async function readMark(files: Files, path: string): Promise<Uuid | undefined> {
  const text = await readText(files, path).catch(() => undefined);
  return text !== undefined && isUuid(text) ? text : undefined;
}

export interface MarkChange extends PartitionRef {
  readonly isMarked: boolean;
  /** The mark is that of a loss, which withholds nothing: see `LOSS_MARK_PREFIX`. */
  readonly isLoss?: boolean;
  readonly missingDirectory?: Uuid | undefined;
}

/**
 * Resolves when the changes survive a power loss. A mark is valid in any of the `online` log
 * directories, so it is written to the first that accepts it, and removed from all. Fault if none
 * does, or a removal fails.
 */
export async function changeMarks(
  files: Files,
  online: readonly string[],
  changes: readonly MarkChange[],
): Promise<void> {
  for (const [i, target] of online.entries()) {
    try {
      return await changeMarksIn(files, { target, online }, changes);
    } catch (error) {
      if (!(error instanceof Fault) || i === online.length - 1) throw error;
    }
  }
}

async function changeMarksIn(
  files: Files,
  { target, online }: { readonly target: string; readonly online: readonly string[] },
  changes: readonly MarkChange[],
): Promise<void> {
  const changed = new Set<string>();
  for (const { topicId, partition, isMarked, isLoss, missingDirectory = "" } of changes) {
    const name = isLoss
      ? `${LOSS_MARK_PREFIX}${topicId}.${partition}`
      : markName({ topicId, partition });
    const content = new TextEncoder().encode(missingDirectory);
    for (const path of isMarked ? [target] : online) {
      if (isMarked) await files.writeWhole(`${path}/${name}`, content, { isSynced: false });
      else await files.remove(`${path}/${name}`);
      changed.add(path);
    }
  }
  for (const path of changed) await files.syncDirectory(path);
}
