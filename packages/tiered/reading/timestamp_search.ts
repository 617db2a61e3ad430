// Finds records by timestamp. Pages, segments and blocks each state their largest timestamp, so a
// search usually downloads one index and one block.

import { reason } from "@odradek/base";
import { recordIn, type TimestampedOffset } from "@odradek/log/timestamps";
import { readBatches } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { RemoteSearch } from "../contract.ts";
import { StorageError } from "../failure.ts";
import { type ManifestEntry, endOffsetOf, isPage } from "../format/manifest.ts";
import type { RemoteLog } from "./catalog.ts";
import type { ChunkCache } from "./chunk_cache.ts";

export interface Search extends RemoteSearch {
  readonly chunks: ChunkCache;
  readonly deadlineMs: number;
}

type Found = Promise<TimestampedOffset | undefined>;

export async function findByTimestamp(log: RemoteLog, search: Search, timestamp: number): Found {
  const { chunks, startOffset, endOffset, deadlineMs } = search;
  const matches = (entry: ManifestEntry): boolean =>
    entry.endOffset > startOffset &&
    entry.startOffset < endOffset &&
    entry.maxTimestamp >= timestamp;
  for await (const entry of log.segments(matches)) {
    const segment = await log.open(entry);
    const { index } = segment;
    for (let block = index.blockAt(startOffset); block < index.blockCount; block++) {
      if (index.maxTimestamp(block) < timestamp) continue;
      const bytes = await chunks.use({ segment, block, chunkBytes: 0, deadlineMs }, (chunk) => {
        chunks.markConsumed(chunk);
        const base = index.position(chunk.first);
        return chunk.bytes.slice(index.position(block) - base, index.position(block + 1) - base);
      });
      const found = await findInBlock(bytes, search, timestamp);
      if (found !== undefined) return found;
    }
  }
  checkComplete(log, search);
  return undefined;
}

/** As in a local log, a record below the log start counts until its segment is removed. */
export async function findLargestTimestamp(
  log: RemoteLog,
  search: Search,
  timestampMin = 0,
): Found {
  checkComplete(log, search);
  const largest = await largestAmong(log.manifest.entries, log, search);
  if (largest === undefined || largest.maxTimestamp < timestampMin) return undefined;
  const { startOffset, maxTimestamp } = largest;
  return await findByTimestamp(log, { ...search, startOffset }, maxTimestamp);
}

/** Loads only the pages that reach beyond the range. */
async function largestAmong(
  entries: readonly ManifestEntry[],
  log: RemoteLog,
  range: Search,
): Promise<ManifestEntry | undefined> {
  let largest: ManifestEntry | undefined;
  for (const entry of entries) {
    if (entry.endOffset <= range.startOffset || entry.startOffset >= range.endOffset) continue;
    const isPartial = entry.startOffset < range.startOffset || entry.endOffset > range.endOffset;
    const own =
      isPartial && isPage(entry) ? await largestAmong(await log.page(entry), log, range) : entry;
    if (own !== undefined && own.maxTimestamp > (largest?.maxTimestamp ?? -1)) largest = own;
  }
  return largest;
}

/** An outdated manifest would hide the records between its end and the local log. */
function checkComplete(log: RemoteLog, { startOffset, endOffset }: Search): void {
  if (endOffset > Math.max(startOffset, endOffsetOf(log.manifest)))
    throw log.outside(endOffset - 1);
}

async function findInBlock(bytes: Uint8Array, search: Search, timestamp: number): Found {
  const { startOffset, recordBytesMax } = search;
  try {
    for (const batch of readBatches(bytes)) {
      if (batch.maxTimestamp < timestamp || batch.lastOffset < startOffset) continue;
      const found = await recordIn(batch, {
        recordBytesMax,
        isRecord: (record) => record.timestamp >= timestamp && record.offset >= startOffset,
      });
      if (found !== undefined) return found;
    }
    return undefined;
  } catch (error) {
    const isInvalid = error instanceof Refusal || error instanceof Malformed;
    throw isInvalid ? new StorageError("invalid record", reason(error)) : error;
  }
}
