// Replaces segments with the one that a job has made from them, while they are being read.
//
// 1. `.cleaned` becomes `.swap`, and that is synced. From here on, recovery completes the swap
//    (`removeLeftovers`).
// 2. The list of segments changes in one turn, so new reads find the new segment.
// 3. The old files become `.deleted`, and `.swap` gets their names.
// 4. The old files are deleted without a delay, which would add up to a copy of the whole log.
//    Leases on them stay valid.

import type { LogCore } from "../core.ts";
import { type SegmentSuffix, segmentFileName } from "../segments/parts.ts";
import { doomSegments, openSegment, SWAP } from "../segments/segment_files.ts";
import { CLEANED } from "./cleaned_files.ts";
import type { CleanedSegment } from "./swap_channel.ts";

/** The caller must hold `Durability.exclusively`. */
export async function swapIn(core: LogCore, cleaned: CleanedSegment): Promise<void> {
  const { directory, files, list } = core;
  const { baseOffset, endOffset, compactedTo } = cleaned;
  const sources = core.segments.slice(list.indexOf(baseOffset), list.indexOf(endOffset));
  const pathOf = (suffix: SegmentSuffix): string =>
    `${directory}/${segmentFileName(baseOffset, suffix)}`;
  core.isAsClosed = false;
  for (const suffix of ["index", "timeindex", "txnindex", "log"] as const) {
    const path = pathOf(suffix);
    if (suffix === "txnindex" && (await files.readWhole(path + CLEANED)) === undefined) continue;
    await files.rename(path + CLEANED, path + SWAP);
  }
  await files.syncDirectory(directory);
  const createdMs = sources[0]?.createdMs ?? core.clock.now();
  const segment = await openSegment(files, directory, { baseOffset, createdMs, ending: SWAP });
  list.replace(sources, segment);
  core.swaps++;
  const baseOffsets = sources.map((source) => source.baseOffset);
  let doomed: readonly string[];
  try {
    doomed = await doomSegments(files, directory, { baseOffsets, keepSnapshotOf: baseOffset });
  } finally {
    for (const source of sources) await source.close();
  }
  await segment.rename(pathOf);
  await files.syncDirectory(directory);
  if (compactedTo > (core.compactedTo ?? 0)) core.compactedTo = compactedTo;
  for (const path of doomed) await files.remove(path);
}
