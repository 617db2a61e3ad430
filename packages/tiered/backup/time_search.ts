// Finds the offset at which a backed-up partition passes a timestamp. It usually reads one block.

import { readBatches } from "@odradek/protocol/records/batch";
import { dataKey } from "../format/keys.ts";
import type { PageEntry } from "../format/manifest.ts";
import { walkSegments } from "../format/manifest_tree.ts";
import { readIndex, readPage } from "../format/stored_log.ts";
import { getBytes } from "../objects/objects.ts";
import { type PointPartition, readPartitionManifest } from "./reader.ts";

/**
 * Returns the first offset of the first batch with a later timestamp, or the end offset if there is
 * none. Returns undefined if no batch has a timestamp. Rejects with StorageError.
 */
export async function offsetAfter(
  partition: PointPartition,
  timestamp: number,
): Promise<number | undefined> {
  const { log, startOffset, endOffset, firstTimestamp, maxTimestamp } = partition;
  if (startOffset === endOffset || firstTimestamp > timestamp) return startOffset;
  if (maxTimestamp >= 0 && maxTimestamp <= timestamp) return endOffset;
  const manifest = await readPartitionManifest(partition);
  if (manifest.entries.every((entry) => entry.maxTimestamp < 0)) return undefined;
  const loadPage = (page: PageEntry) => readPage(log, page);
  const later = walkSegments(manifest, loadPage, (entry) => entry.maxTimestamp > timestamp);
  for await (const segment of later) {
    const index = await readIndex(log, segment);
    const key = dataKey(log.prefix, segment.name, "log");
    for (let first = index.blockAt(startOffset); first < index.blockCount; first++) {
      if (index.maxTimestamp(first) <= timestamp) continue;
      const span = { first, end: first + 1 };
      const range = { position: index.position(first), length: index.bytesOf(span) };
      const bytes = await getBytes(log.objects, key, range);
      if (index.findCorrupt(span, bytes) !== undefined) throw index.corruptBlock(key, first);
      for (const batch of readBatches(bytes)) {
        const isFound = batch.nextOffset > startOffset && batch.maxTimestamp > timestamp;
        if (isFound) return Math.max(startOffset, batch.baseOffset);
      }
    }
  }
  return endOffset;
}
