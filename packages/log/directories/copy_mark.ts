// Detects that a log directory is a copy. A file in it records its own inode number and birth time,
// which no file-level copy preserves. The node replaces the file as it runs, so an older copy that
// is written over the existing files is detected too. Kafka and older releases ignore the file.
//
//   1835012:1798233737291004117 -1
//
// The change time is not used: Kubernetes changes it for all files when it applies `fsGroup`.

import type { Files } from "@odradek/base";
import { HIGH_WATERMARK_FILE, readText, replaceFile } from "./checkpoints.ts";

const FILE = ".odradek_copy_mark";
const FOUND_FILE = ".odradek_copy_found";

/** The origin of a directory that was copied. */
export interface DirectoryCopy {
  /** The epoch of the broker that had shut down cleanly when it was copied; otherwise -1. */
  readonly stoppedEpoch: number;
}

/**
 * Undefined if the directory is the original, or has no readable mark. A block-level snapshot
 * preserves inodes and counts as the original. A copy remains one until `renewCopyMark`.
 */
export async function readCopyMark(files: Files, path: string): Promise<DirectoryCopy | undefined> {
  const file = `${path}/${FILE}`;
  const [, marked, epoch] = /^(\S+) (-?\d+)\n$/.exec((await readText(files, file)) ?? "") ?? [];
  if (marked === undefined || isSameFile(marked, await files.fileId(file))) return undefined;
  return { stoppedEpoch: Number(epoch) };
}

/**
 * Returns when the directory was last found to be a copy, in wall clock ms; undefined if never.
 * `foundMs` records a new finding first, which outlasts `renewCopyMark`.
 */
export async function trackCopyTime(
  files: Files,
  path: string,
  foundMs: number | undefined,
): Promise<number | undefined> {
  const file = `${path}/${FOUND_FILE}`;
  if (foundMs !== undefined) await replaceFile(files, file, `${Math.ceil(foundMs)}\n`);
  const text = await readText(files, file);
  if (text === undefined) return undefined;
  return /^\d{1,15}\n$/.test(text) ? Number(text) : Math.ceil(files.modifiedMs(file) ?? 1);
}

/** The birth time is 0 where the kernel, the C library or a sandbox does not report it. */
function isSameFile(marked: string, found: string): boolean {
  const [markedInode, markedBirth] = marked.split(":");
  const [inode, birth] = found.split(":");
  return markedInode === inode && (markedBirth === birth || markedBirth === "0" || birth === "0");
}

/** Whether a directory was copied or restored since a node last ran on it: see `readCopyMark`. */
export async function isCopiedDirectory(files: Files, path: string): Promise<boolean> {
  return (await readCopyMark(files, path)) !== undefined;
}

/**
 * Whether Kafka or an older release may have run on a log directory last. They write checkpoints
 * and leave the mark as it is.
 */
export function mayBeFromKafka(files: Files, path: string): boolean {
  const markedMs = files.modifiedMs(`${path}/${FILE}`) ?? Number.NEGATIVE_INFINITY;
  return markedMs < (files.modifiedMs(`${path}/${HIGH_WATERMARK_FILE}`) ?? markedMs);
}

/**
 * Marks the directory as the original, and every earlier copy as a copy. `stoppedEpoch` is given at
 * a clean shutdown. Only then is the mark synced: one that a power loss tears counts as absent.
 */
export async function renewCopyMark(files: Files, path: string, stoppedEpoch = -1): Promise<void> {
  const temporary = `${path}/${FILE}.tmp`;
  // A leftover file would be reused with its inode, which an earlier copy may have recorded.
  await files.remove(temporary);
  const file = await files.open(temporary, { create: true });
  try {
    const text = `${await files.fileId(temporary)} ${stoppedEpoch}\n`;
    file.write([new TextEncoder().encode(text)], 0);
    if (stoppedEpoch >= 0) await file.sync();
  } finally {
    await file.close();
  }
  await files.rename(temporary, `${path}/${FILE}`);
}
