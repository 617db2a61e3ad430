// The producer snapshots of a partition's directory.

import type { DirectoryEntry, Files } from "@odradek/base";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { decodeSnapshot, encodeSnapshot } from "./snapshot.ts";
import type { ProducerState } from "./producer_state.ts";
import { segmentFileName } from "../segments/parts.ts";

export interface LoadedProducers {
  /** Everything below is in it. */
  readonly offset: number;
  readonly producers: readonly ProducerState[];
}

/** Offsets of all snapshots, ascending. */
export async function snapshotOffsets(
  files: Files,
  directory: string,
): Promise<number[]> {
  return snapshotOffsetsAmong(await files.list(directory) ?? []);
}

/** The same of what was listed. */
export function snapshotOffsetsAmong(entries: readonly DirectoryEntry[]): number[] {
  return entries.map(({ name }) => /^(\d{20})\.snapshot$/.exec(name)?.[1])
    .filter((digits) => digits !== undefined).map(Number);
}

/**
 * The newest one from `logStartOffset` to `endOffset`; damaged ones go, and the one before is used.
 * Without any: nothing is known at the log's start.
 */
export async function loadSnapshot(
  files: Files,
  directory: string,
  { logStartOffset, endOffset, among }: {
    readonly logStartOffset: number;
    readonly endOffset: number;
    /** Of all snapshots, if they are known. */
    readonly among?: readonly number[] | undefined;
  },
): Promise<LoadedProducers> {
  const offsets = among ?? await snapshotOffsets(files, directory);
  for (
    const offset of offsets.filter((one) => one <= endOffset && one > logStartOffset).reverse()
  ) {
    const path = snapshotPath(directory, offset);
    const bytes = await files.readWhole(path);
    if (bytes === undefined) continue;
    try {
      return { offset, producers: decodeSnapshot(bytes) };
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      await files.remove(path);
    }
  }
  return { offset: logStartOffset, producers: [] };
}

/** `isSynced`: false where the log can still say all of it, should power tear the snapshot. */
export async function writeSnapshot(
  files: Files,
  directory: string,
  { offset, producers, isSynced = true }: LoadedProducers & { readonly isSynced?: boolean },
): Promise<void> {
  const content = encodeSnapshot(producers);
  await files.writeWhole(snapshotPath(directory, offset), content, { isSynced });
}

/**
 * Removes those of which `isDoomed` holds, durably. Their offsets are written again, so one that
 * returned after a power loss would describe other batches.
 */
export async function removeSnapshots(
  files: Files,
  directory: string,
  isDoomed: (offset: number) => boolean,
): Promise<void> {
  const doomed = (await snapshotOffsets(files, directory)).filter(isDoomed);
  for (const offset of doomed) await files.remove(snapshotPath(directory, offset));
  if (doomed.length > 0) await files.syncDirectory(directory);
}

function snapshotPath(directory: string, offset: number): string {
  return `${directory}/${segmentFileName(offset, "snapshot")}`;
}
