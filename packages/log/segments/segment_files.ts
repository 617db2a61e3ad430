// The files of a partition's directory: which segments there are, and what an interrupted deletion
// or compaction has left.

import type { DirectoryEntry, Files } from "@odradek/base";
import { isSyncedMark } from "../opening/synced_mark.ts";
import { readLastEntry } from "./last_entry.ts";
import { decodeOffsetEntry, OFFSET_ENTRY_BYTES } from "./offset_index.ts";
import { scan } from "./scan.ts";
import { segmentFileName, type SegmentSuffix } from "./parts.ts";
import { Segment, type SegmentState } from "./segment.ts";
import { decodeTimeEntry, TIME_ENTRY_BYTES } from "./time_index.ts";
import { renamedTransactionIndexes } from "./swap_indexes.ts";
import { TRANSACTION_ENTRY_BYTES } from "./transaction_index.ts";

/** Base offsets of all segments, ascending. */
export async function segmentOffsets(
  files: Files,
  directory: string,
): Promise<number[]> {
  return segmentOffsetsAmong(await files.list(directory) ?? []);
}

/** The same of what was listed. */
export function segmentOffsetsAmong(entries: readonly DirectoryEntry[]): number[] {
  return entries.map(({ name }) => /^(\d{20})\.log$/.exec(name)?.[1])
    .filter((digits) => digits !== undefined).map(Number);
}

/** Makes the files that are missing. */
export async function openSegment(
  files: Files,
  directory: string,
  { baseOffset, createdMs, ending = "" }: {
    readonly baseOffset: number;
    readonly createdMs: number;
    /** Of the files' names, while a finished compaction is not in place. */
    readonly ending?: string;
  },
): Promise<Segment> {
  const pathOf = (suffix: SegmentSuffix): string =>
    `${directory}/${segmentFileName(baseOffset, suffix)}${ending}`;
  const sizeOf = async (suffix: "log" | "index" | "timeindex"): Promise<number> =>
    (await files.open(pathOf(suffix), { create: true })).size;
  const [log, index, timeindex, transactions] = await Promise.all([
    sizeOf("log"),
    sizeOf("index"),
    sizeOf("timeindex"),
    files.readWhole(pathOf("txnindex")),
  ]);
  // Read now, since retention needs them later and must not block.
  const last = (suffix: SegmentSuffix, size: number, entryBytes: number) =>
    readLastEntry(files, { path: pathOf(suffix), size }, entryBytes);
  const lastOffset = await last("index", index, OFFSET_ENTRY_BYTES);
  const lastTime = await last("timeindex", timeindex, TIME_ENTRY_BYTES);
  return new Segment({ files, directory, baseOffset, ending }, createdMs, {
    sizes: { log, index, timeindex },
    lastOffsetEntry: lastOffset && decodeOffsetEntry(lastOffset, baseOffset),
    lastTimeEntry: lastTime && decodeTimeEntry(lastTime, baseOffset),
    abortedCount: Math.floor((transactions?.length ?? 0) / TRANSACTION_ENTRY_BYTES),
  });
}

/** Without a look at its files: another thread has had one. */
export function reopenSegment(
  files: Files,
  directory: string,
  { state, createdMs }: { readonly state: SegmentState; readonly createdMs: number },
): Segment {
  return new Segment({ files, directory, baseOffset: state.baseOffset }, createdMs, state);
}

export async function removeSegmentFiles(
  files: Files,
  directory: string,
  baseOffset: number,
): Promise<void> {
  for (const suffix of ["log", "index", "timeindex", "txnindex"] as const) {
    await files.remove(`${directory}/${segmentFileName(baseOffset, suffix)}`);
  }
}

/**
 * Replaces a damaged index so that a crash leaves the old file or the new one. An empty or torn
 * file could pass the checks of the next start, which removes a `.cleaned` file. The rename
 * is synced, because a damaged time index can pass them too once its offset index is repaired.
 */
export async function replaceIndex(files: Files, path: string, content: Uint8Array): Promise<void> {
  await files.writeWhole(`${path}.cleaned`, content);
  await files.rename(`${path}.cleaned`, path);
  await files.syncDirectory(path.slice(0, path.lastIndexOf("/")));
}

/** Whether only its file tells how old it is. */
export function isUntimed({ sizeBytes, largestTimestamp }: Segment): boolean {
  return sizeBytes > 0 && largestTimestamp.timestamp < 0;
}

/** When the segments without timestamps were written last, by their base offsets. */
export async function modifiedTimes(
  files: Files,
  directory: string,
  segments: readonly Segment[],
): Promise<ReadonlyMap<number, number>> {
  const untimed = segments.filter(isUntimed);
  const entries = await files.list(directory) ?? [];
  const times = new Map(entries.map(({ name, modifiedMs }) => [name, modifiedMs]));
  return new Map(untimed.flatMap(({ baseOffset }) => {
    const modifiedMs = times.get(segmentFileName(baseOffset, "log"));
    return modifiedMs === undefined ? [] : [[baseOffset, modifiedMs] as const];
  }));
}

/**
 * Renames the files of segments, and producer snapshots at their beginnings, to `.deleted`: they
 * are gone for every start from now on. Returns the new paths.
 *
 * One segment after the other, each for good: (1) two are renamed, and power is lost; (2) the first
 * has its old name again, the second has not; (3) recovery finds a gap between the first and what
 * was never to be removed, and cuts the log there.
 */
export async function doomSegments(
  files: Files,
  directory: string,
  { baseOffsets, keepSnapshotOf }: {
    readonly baseOffsets: readonly number[];
    readonly keepSnapshotOf?: number | undefined;
  },
): Promise<string[]> {
  const entries = await files.list(directory) ?? [];
  const own = entries.map(({ name }) => name).filter((name) => OWN_FILE.test(name));
  const paths: string[] = [];
  const doom = async (names: readonly string[]): Promise<void> => {
    for (const name of names) {
      const path = `${directory}/${name}${DELETED}`;
      await files.rename(`${directory}/${name}`, path);
      paths.push(path);
    }
    await files.syncDirectory(directory);
  };
  for (const baseOffset of baseOffsets) {
    const kept = baseOffset === keepSnapshotOf ? segmentFileName(baseOffset, "snapshot") : "";
    const names = own.filter((name) => offsetOf(name) === baseOffset && name !== kept);
    // The transaction index is last: a segment that returned without it would show aborted records.
    const last = segmentFileName(baseOffset, "txnindex");
    await doom(names.filter((name) => name !== last));
    if (names.includes(last)) await doom([last]);
  }
  return paths;
}

/**
 * What a crash left of deletions and compactions: `.deleted` and `.cleaned` files go, and indexes
 * without a log. A `.swap` file is a finished compaction: it takes the place of the segments that
 * it covers, unless a `.cleaned` one shows that its round was not finished. Returns what lies in
 * the directory then.
 */
export async function removeLeftovers(
  files: Files,
  directory: string,
): Promise<readonly DirectoryEntry[]> {
  const entries = await files.list(directory) ?? [];
  const names = entries.map(({ name }) => name);
  let hasChanged = false;
  const remove = async (doomed: readonly string[]): Promise<void> => {
    hasChanged ||= doomed.length > 0;
    for (const name of doomed) await files.remove(`${directory}/${name}`);
  };
  const cleaned = names.filter((name) => name.endsWith(".cleaned"));
  const unfinishedFrom = Math.min(...cleaned.map(offsetOf));
  const swaps = names.filter((name) => name.endsWith(SWAP));
  const finished = swaps.filter((name) => offsetOf(name) < unfinishedFrom);
  const own = names.filter((name) => OWN_FILE.test(name));
  const logs = new Set(
    [...own, ...finished].filter((name) => /\.log(\.swap)?$/.test(name)).map(offsetOf),
  );
  const orphans = own.filter((name) => /index$/.test(name) && !logs.has(offsetOf(name)));
  await remove(swaps.filter((name) => !finished.includes(name)));
  // Only the `.cleaned` files show the next recovery that those swaps were unfinished. And after a
  // kill, a power loss could still undo the renames on which these removals and recovery rely.
  const deleted = names.filter((name) => name.endsWith(DELETED) && !isSyncedMark(name));
  const obsolete = [...cleaned, ...deleted];
  if (swaps.length + obsolete.length + orphans.length > 0) await files.syncDirectory(directory);
  await remove(obsolete);
  const covered = await coveredBy(files, directory, finished);
  const renamed = await renamedTransactionIndexes(files, directory, { own, finished });
  await remove(own.filter((name) => covered(offsetOf(name)) && !renamed.includes(name)));
  if (finished.length > 0) {
    hasChanged = true;
    // Once a swap has its final name, nothing would remove a replaced segment that came back.
    await files.syncDirectory(directory);
    for (const name of finished) {
      await files.rename(`${directory}/${name}`, `${directory}/${name.slice(0, -SWAP.length)}`);
    }
    await files.syncDirectory(directory);
  }
  await remove([...orphans, ...names.filter((name) => name === OBSOLETE_MARK)]);
  return hasChanged ? await files.list(directory) ?? [] : entries;
}

/** Of the files of a finished compaction. */
export const SWAP = ".swap";
const DELETED = ".deleted";
/** A killed start of 0.5.0 can leave it. Elections compare logs instead of reading it. */
const OBSOLETE_MARK = ".odradek_damaged";
/** Belongs to one segment, or to the offset where one begins. */
const OWN_FILE = /^\d{20}\.(log|index|timeindex|txnindex|snapshot)$/;

function offsetOf(name: string): number {
  return Number(name.slice(0, name.indexOf(".")));
}

/** Whether an offset lies where finished compactions have put something else. */
async function coveredBy(
  files: Files,
  directory: string,
  swaps: readonly string[],
): Promise<(offset: number) => boolean> {
  let [from, to] = [Number.POSITIVE_INFINITY, 0];
  for (const name of swaps.filter((one) => one.endsWith(`.log${SWAP}`))) {
    const file = await files.open(`${directory}/${name}`);
    try {
      from = Math.min(from, offsetOf(name));
      // An empty swap also replaces the files that have its base offset.
      to = Math.max(to, offsetOf(name) + 1);
      for await (const { batch } of scan(file)) to = Math.max(to, batch.nextOffset);
    } finally {
      await file.close();
    }
  }
  return (offset) => offset >= from && offset < to;
}
