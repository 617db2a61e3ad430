// Finds a partition's segments without a manifest. A writer uploads only at the end of its
// confirmed manifest. So a segment's predecessor is the latest earlier upload that ends at its
// start, and only the latest upload of all may never have been published.

import { corruptObject, hasKind, missingObject } from "../failure.ts";
import { PIECE_BYTES_MAX } from "../format/frame.ts";
import { DATA_FOLDER, dataKey, type DataName, dataName, parseDataKey } from "../format/keys.ts";
import type { SegmentEntry } from "../format/manifest.ts";
import { describeIndexObject } from "../format/segment_index.ts";
import type { StoredLog } from "../format/stored_log.ts";
import { getBytes, listPages } from "../objects/objects.ts";

export interface ListedUpload extends DataName {
  /** The sizes of its two objects; -1 if one is missing. */
  readonly logBytes: number;
  readonly indexObjectBytes: number;
}

export interface SegmentChain {
  /** Ascending and adjacent, without `firstTimestamp`. They may not reach the start offset. */
  readonly segments: readonly SegmentEntry[];
  /** Why uploads were skipped. */
  readonly problems: readonly string[];
}

export interface ChainOptions {
  /** The log start offset, which only the manifest had. */
  readonly startOffset: number;
  /** Segments without timestamps expire from this time. */
  readonly nowMs: number;
  /** Counts the bytes of segments. */
  readonly progress: (done: number, total: number) => void;
}

/** Returns the latest first. */
export async function listUploads({ objects, prefix }: StoredLog): Promise<ListedUpload[]> {
  const uploads = new Map<string, ListedUpload>();
  for await (const page of listPages(objects, prefix + DATA_FOLDER)) {
    for (const { key, sizeBytes } of page) {
      const parsed = parseDataKey(prefix, key);
      if (parsed === undefined || !/\.(log|index)$/.test(key)) continue;
      const known = uploads.get(dataName(parsed)) ?? { logBytes: -1, indexObjectBytes: -1 };
      const size = key.endsWith(".log") ? { logBytes: sizeBytes } : { indexObjectBytes: sizeBytes };
      uploads.set(dataName(parsed), { ...parsed, ...known, ...size });
    }
  }
  return [...uploads.values()].sort((a, b) => {
    if (a.term === b.term) return b.serial - a.serial;
    return a.term < b.term ? 1 : -1;
  });
}

export async function findChain(log: StoredLog, options: ChainOptions): Promise<SegmentChain> {
  const uploads = await listUploads(log);
  const total = uploads.reduce((sum, one) => sum + Math.max(0, one.logBytes), 0);
  const segments: SegmentEntry[] = [];
  const problems: string[] = [];
  let done = 0;
  for (const upload of uploads) {
    options.progress((done += Math.max(0, upload.logBytes)), total);
    const reached = segments.at(-1)?.startOffset ?? Number.POSITIVE_INFINITY;
    if (reached <= options.startOffset) break;
    if (upload.startOffset >= reached) continue;
    try {
      const segment = await readEntry(log, upload, options.nowMs);
      if (segment.endOffset <= options.startOffset) break;
      if (segments.length === 0 || segment.endOffset === reached) segments.push(segment);
    } catch (error) {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      problems.push(error.message);
    }
  }
  return { segments: segments.reverse(), problems };
}

export async function readEntry(
  { objects, prefix }: StoredLog,
  upload: ListedUpload,
  modifiedMs: number,
): Promise<SegmentEntry> {
  const { startOffset, logBytes: sizeBytes, indexObjectBytes: length } = upload;
  const name = dataName(upload);
  const key = dataKey(prefix, name, "index");
  if (sizeBytes < 0) throw missingObject(dataKey(prefix, name, "log"));
  if (length < 0) throw missingObject(key);
  if (length > 2 * PIECE_BYTES_MAX) throw corruptObject(key, `${length} bytes exceed the limit`);
  const bytes = await getBytes(objects, key, { length });
  const described = describeIndexObject(key, bytes, { startOffset, sizeBytes });
  return { name, startOffset, sizeBytes, firstTimestamp: -1, modifiedMs, ...described };
}
