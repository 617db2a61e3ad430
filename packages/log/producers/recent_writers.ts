// Producer ids expire by their records' timestamps, as in Kafka. A producer that backfills old
// records looks idle by those while it writes, and its retry would then be appended twice. So the
// producers of recent appends are exempt.
//
// A log stores no append times, so every append counts as recent after an opening. But recovery
// also brings back the expired producers of the segments that it reads, which may be millions. To
// exclude those, a log that has expired many stores the offset below which no append is recent.
// The file is a hint: without it, more states are kept. Kafka and earlier releases ignore it.

import type { DirectoryEntry, Files } from "@odradek/base";

/** Well above the default of `delivery.timeout.ms`, after which a producer stops retrying. */
const RETRY_MS_MAX = 300_000;
/** So few states are not worth a write or a read of the file. */
export const FEW_PRODUCERS = 100;
const FILE = "odradek-producer-expiry";

/** It is plain data, so that it can move to another thread. */
export interface RecentWriters {
  /** No batch below it is still being retried. */
  readonly firstOffset: number;
  /** The log's end offset at `markedMs`, which is monotonic. It is the next `firstOffset`. */
  readonly markedOffset: number;
  readonly markedMs: number;
  /** The number of states that have expired since `firstOffset` was stored. */
  readonly expiredCount: number;
}

export const ALL_RECENT: RecentWriters = {
  firstOffset: 0,
  markedOffset: 0,
  markedMs: Number.NEGATIVE_INFINITY,
  expiredCount: 0,
};

interface ExpiryCheck {
  readonly endOffset: number;
  readonly monotonicMs: number;
  readonly idleMsMax: number;
}

export function writersAtCheck(writers: RecentWriters, check: ExpiryCheck): RecentWriters {
  const { endOffset, monotonicMs, idleMsMax } = check;
  if (monotonicMs - writers.markedMs < Math.min(RETRY_MS_MAX, idleMsMax / 4)) return writers;
  const firstOffset = writers.markedOffset;
  return { ...writers, firstOffset, markedOffset: endOffset, markedMs: monotonicMs };
}

/** A truncated log uses its offsets again. */
export function writersAfterTruncation(writers: RecentWriters, endOffset: number): RecentWriters {
  const firstOffset = Math.min(writers.firstOffset, endOffset);
  return { ...writers, firstOffset, markedOffset: Math.min(writers.markedOffset, endOffset) };
}

export function hasFirstRecentOffset(entries: readonly DirectoryEntry[]): boolean {
  return entries.some(({ name }) => name === FILE);
}

/** Returns 0 if the file is missing or torn. */
export async function readFirstRecentOffset(files: Files, directory: string): Promise<number> {
  const text = new TextDecoder().decode(await files.readWhole(`${directory}/${FILE}`));
  return /^\d{1,16}\n$/.test(text) ? Number(text) : 0;
}

export function writeFirstRecentOffset(
  files: Files,
  directory: string,
  offset: number,
): Promise<void> {
  return files.writeWhole(`${directory}/${FILE}`, new TextEncoder().encode(`${offset}\n`));
}

/** Call it whenever a log becomes shorter, before it grows again. */
export async function lowerFirstRecentOffset(
  files: Files,
  directory: string,
  endOffset: number,
): Promise<void> {
  if ((await readFirstRecentOffset(files, directory)) <= endOffset) return;
  await writeFirstRecentOffset(files, directory, endOffset);
}
