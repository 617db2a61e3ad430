// Searches and changes a manifest with its pages. Full runs of entries at the end spill into a
// page, like the carry of a counter, and the page at the log start is unfolded again. A page is
// never rewritten, and a manifest has at most two runs for each level:
//
//   segment segment | page₁ page₁ | page₂ page₂ page₂ | page₁ | segment segment segment

import { ageOf } from "@odradek/base";
import type { EpochEntry } from "@odradek/log";
import { LeaderEpochs } from "@odradek/log/epochs";
import type { RetentionRequest } from "../contract.ts";
import { StorageError } from "../failure.ts";
import {
  type ManifestEntry,
  encodePage,
  endOffsetOf,
  isPage,
  levelOf,
  type LogManifest,
  type PageEntry,
  type SegmentEntry,
  totalsOf,
} from "./manifest.ts";

export type LoadPage = (page: PageEntry) => Promise<readonly ManifestEntry[]>;

/** Yields the entries that match, in order. A page precedes its entries, if it matches. */
export async function* walkEntries(
  entries: readonly ManifestEntry[],
  loadPage: LoadPage,
  matches: (entry: ManifestEntry) => boolean,
): AsyncGenerator<ManifestEntry> {
  for (const entry of entries) {
    if (!matches(entry)) continue;
    yield entry;
    if (isPage(entry)) yield* walkEntries(await loadPage(entry), loadPage, matches);
  }
}

/** As `walkEntries`, without the pages. */
export async function* walkSegments(
  { entries }: LogManifest,
  loadPage: LoadPage,
  matches: (entry: ManifestEntry) => boolean,
): AsyncGenerator<SegmentEntry> {
  for await (const entry of walkEntries(entries, loadPage, matches)) {
    if (!isPage(entry)) yield entry;
  }
}

/** The epochs of [startOffset, endOffset). */
export function epochsWithin(
  entries: readonly EpochEntry[],
  startOffset: number,
  endOffset: number,
): readonly EpochEntry[] {
  const epochs = new LeaderEpochs(entries);
  epochs.truncateFromStart(startOffset);
  epochs.truncateFromEnd(endOffset);
  return epochs.entries;
}

/** Throws StorageError "conflict" if the range would leave a gap or an overlap. */
export function checkContinues(
  manifest: LogManifest,
  { startOffset, endOffset }: Pick<ManifestEntry, "startOffset" | "endOffset">,
): void {
  const end = endOffsetOf(manifest);
  const isAdjacent = manifest.entries.length === 0 || startOffset === end;
  if (isAdjacent && endOffset > Math.max(end, startOffset)) return;
  const range = `offsets ${startOffset} to ${endOffset - 1}`;
  throw new StorageError("conflict", `Cannot add ${range}: the remote log continues at ${end}`);
}

export function withSegment(
  manifest: LogManifest,
  segment: SegmentEntry,
  logEpochs: readonly EpochEntry[],
): LogManifest {
  checkContinues(manifest, segment);
  const from = Math.max(manifest.startOffset, segment.startOffset);
  const latest = manifest.epochs.at(-1)?.epoch ?? -1;
  const added = epochsWithin(logEpochs, from, segment.endOffset);
  return {
    ...manifest,
    startOffset: manifest.entries.length === 0 ? from : manifest.startOffset,
    epochs: [...manifest.epochs, ...added.filter(({ epoch }) => epoch > latest)],
    entries: [...manifest.entries, segment],
  };
}

/** Every upload rewrites half a run per level on average, so runs of pages are short. */
const CHILD_PAGES_MAX = 4;

/** `storePage` writes a page and returns its name. */
export async function spillPages(
  manifest: LogManifest,
  pageEntries: number,
  storePage: (startOffset: number, bytes: Uint8Array) => Promise<string>,
): Promise<LogManifest> {
  let { entries } = manifest;
  let count = pageEntries;
  // The first segment stays, so that checking retention needs no page.
  while (entries.length > count) {
    const run = entries.slice(-count);
    const first = run[0] as ManifestEntry;
    if (run.some((entry) => levelOf(entry) !== levelOf(first))) break;
    const bytes = encodePage(run);
    const { lastBatch } = run.at(-1) as ManifestEntry;
    const page: PageEntry = {
      name: await storePage(first.startOffset, bytes),
      startOffset: first.startOffset,
      endOffset: endOffsetOf(manifest),
      firstTimestamp: first.firstTimestamp,
      level: levelOf(first) + 1,
      pageBytes: bytes.length,
      ...totalsOf(run),
      ...(lastBatch && { lastBatch }),
    };
    entries = [...entries.slice(0, -count), page];
    count = Math.min(pageEntries, CHILD_PAGES_MAX);
  }
  return { ...manifest, entries };
}

export async function withStartOffset(
  manifest: LogManifest,
  startOffset: number,
  loadPage: LoadPage,
): Promise<LogManifest> {
  const isKept = (entry: ManifestEntry): boolean => entry.endOffset > startOffset;
  let entries = manifest.entries.filter(isKept);
  for (let [first] = entries; first !== undefined && isPage(first); [first] = entries) {
    entries = [...(await loadPage(first)).filter(isKept), ...entries.slice(1)];
  }
  const epochs = epochsWithin(manifest.epochs, startOffset, endOffsetOf(manifest));
  return { ...manifest, startOffset, epochs, entries };
}

/** Drops the segments from an offset on, where one begins. No page may follow it. */
export function withEndOffset(manifest: LogManifest, endOffset: number): LogManifest {
  const entries = manifest.entries.filter(({ startOffset }) => startOffset < endOffset);
  const epochs = epochsWithin(manifest.epochs, manifest.startOffset, endOffset);
  return { ...manifest, epochs, entries };
}

/** The log start offset after dropping whole segments from the front, by Kafka's rules. */
export async function retentionStart(
  manifest: LogManifest,
  { retentionMs, retainedBytes, ...time }: RetentionRequest,
  loadPage: LoadPage,
): Promise<number> {
  let { startOffset } = manifest;
  let remainingBytes = totalsOf(manifest.entries).sizeBytes;
  for await (const segment of walkSegments(manifest, loadPage, () => true)) {
    const timestamp = segment.maxTimestamp >= 0 ? segment.maxTimestamp : segment.modifiedMs;
    remainingBytes -= segment.sizeBytes;
    if (ageOf(timestamp, time) <= retentionMs && remainingBytes < retainedBytes) break;
    startOffset = segment.endOffset;
  }
  return startOffset;
}
