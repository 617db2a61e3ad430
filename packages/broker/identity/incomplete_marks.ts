// A file for each withheld replica, so that it stays withheld after a restart: by then its log and
// its checkpoints agree again. It contains the id of the replica's missing log directory, if there
// is one. Kafka and older releases ignore these files.

import { Fault, type Files, isUuid, type PartitionRef, type Uuid } from "@odradek/base";
import { readText, replaceFile } from "@odradek/log";
import { lossMarkName, type RecordLoss } from "@odradek/metadata/elections/loss_marks";

const PREFIX = ".odradek_incomplete";
/** A file system commits concurrent syncs together. */
const CONCURRENT_WRITES = 16;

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
  /** Present in the mark of a loss, which withholds nothing. */
  readonly loss?: Pick<RecordLoss, "fromOffset" | "toOffset">;
  readonly missingDirectory?: Uuid | undefined;
}

/** The last change of each file. */
export function latestChanges(changes: readonly MarkChange[]): MarkChange[] {
  return [...new Map(changes.map((change) => [fileNameOf(change), change])).values()];
}

/**
 * Writes marks durably to the first of the `online` log directories that accepts them, since they
 * are valid in any. The mark of a missing directory goes to all, because mounting a volume hides
 * the marks under its mount point. Returns the failures. Fault if no directory accepts the marks.
 */
export async function writeMarks(
  files: Files,
  online: readonly string[],
  marks: readonly MarkChange[],
): Promise<readonly Fault[]> {
  const failures: Fault[] = [];
  let left = marks;
  for (const path of online) {
    if (left.length === 0) break;
    try {
      await writeMarksTo(files, path, left);
      left = left.filter(({ missingDirectory }) => missingDirectory !== undefined);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      failures.push(error);
    }
  }
  if (marks.length === 0 || failures.length < online.length) return failures;
  throw failures.at(-1) ?? new Fault("disk", "no log directory is online");
}

async function writeMarksTo(
  files: Files,
  path: string,
  marks: readonly MarkChange[],
): Promise<void> {
  const write = (mark: MarkChange): Promise<void> => {
    const file = `${path}/${fileNameOf(mark)}`;
    // An empty file is a valid mark, so a crash must not leave one instead of an id.
    if (mark.missingDirectory !== undefined) return replaceFile(files, file, mark.missingDirectory);
    return files.writeWhole(file, new Uint8Array(0), { isSynced: false });
  };
  for (let i = 0; i < marks.length; i += CONCURRENT_WRITES) {
    // No write may outlast a failure, since it could recreate a mark that is removed later.
    const results = await Promise.allSettled(marks.slice(i, i + CONCURRENT_WRITES).map(write));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }
  await files.syncDirectory(path);
}

/** Removes marks durably from all `online` log directories. Fault if a disk fails. */
export async function removeMarks(
  files: Files,
  online: readonly string[],
  marks: readonly MarkChange[],
): Promise<void> {
  for (const path of marks.length === 0 ? [] : online) {
    for (const mark of marks) await files.remove(`${path}/${fileNameOf(mark)}`);
    await files.syncDirectory(path);
  }
}

function fileNameOf(change: MarkChange): string {
  return change.loss === undefined ? markName(change) : lossMarkName({ ...change, ...change.loss });
}
