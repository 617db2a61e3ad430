// Copies a segment with new indexes into `.cleaned` files, as a job. The swap of compaction then
// puts the copy in place, so readers and crashes never see a mix of old and new files.

import { Fault, type Files, type Job } from "@odradek/base";
import { CLEANED, type CompactedGroup } from "../compaction/compact_job.ts";
import { loadProducers } from "../producers/load.ts";
import { IndexBuilder } from "../segments/index_builder.ts";
import { type SegmentSuffix, segmentFileName } from "../segments/parts.ts";
import { scan } from "../segments/scan.ts";
import { type AbortedTransaction, encodeAborted } from "../segments/transaction_index.ts";

export interface ReindexRequest {
  /** The directory of the partition. */
  readonly directory: string;
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly indexIntervalBytes: number;
  /** Set if the transaction index is damaged too; otherwise it is copied. */
  readonly replay: LogOutline | undefined;
}

/** What a replay of the log needs to find the aborted transactions of a segment. */
export interface LogOutline {
  readonly logStartOffset: number;
  /** The base offsets of all segments, ascending. */
  readonly segments: readonly number[];
}

const WRITE_BYTES = 1024 * 1024;

/**
 * Rejects with Fault "corrupt" if the batches are damaged, "disk full" if the copy does not fit.
 */
export const reindexSegment: Job<ReindexRequest, CompactedGroup> = {
  module: import.meta.url,
  name: "reindexSegment",
  isLong: true,
  run: async (request, files) => {
    const target = (suffix: SegmentSuffix): string => pathOf(request, suffix) + CLEANED;
    const index = await copyBatches(request, files);
    await files.writeWhole(target("index"), index.offsetIndex());
    await files.writeWhole(target("timeindex"), index.timeIndex());
    const aborted = await transactionIndex(request, files);
    const sources = [request.baseOffset];
    if (aborted.length === 0) return { sources, suffixes: ["index", "timeindex", "log"] };
    await files.writeWhole(target("txnindex"), aborted);
    return { sources, suffixes: ["index", "timeindex", "txnindex", "log"] };
  },
};

async function copyBatches(request: ReindexRequest, files: Files): Promise<IndexBuilder> {
  const index = new IndexBuilder(request.baseOffset, request.indexIntervalBytes);
  const source = await files.open(pathOf(request, "log"));
  const copy = await files.open(pathOf(request, "log") + CLEANED, { create: true });
  try {
    let pending: Uint8Array[] = [];
    for await (const { batch, position } of scan(source)) {
      if (!batch.isCrcValid()) break;
      index.add(batch, position);
      pending.push(batch.bytes);
      if (position + batch.bytes.length - copy.size < WRITE_BYTES) continue;
      copy.write(pending, copy.size);
      pending = [];
    }
    if (pending.length > 0) copy.write(pending, copy.size);
    if (copy.size < source.size) {
      throw new Fault(
        "corrupt",
        `Cannot copy "${source.path}": invalid batch at byte ${copy.size}`,
      );
    }
    await copy.sync();
  } finally {
    await source.close();
    await copy.close();
  }
  return index;
}

async function transactionIndex(request: ReindexRequest, files: Files): Promise<Uint8Array> {
  const { directory, baseOffset, endOffset, replay } = request;
  if (replay === undefined) {
    return (await files.readWhole(pathOf(request, "txnindex"))) ?? new Uint8Array(0);
  }
  const entries: AbortedTransaction[] = [];
  await loadProducers(files, {
    ...replay,
    directory,
    offset: endOffset,
    snapshotOffsetMax: baseOffset,
    aborted: (transaction) => {
      if (transaction.lastOffset >= baseOffset) entries.push(transaction);
    },
  });
  return encodeAborted(entries);
}

function pathOf({ directory, baseOffset }: ReindexRequest, suffix: SegmentSuffix): string {
  return `${directory}/${segmentFileName(baseOffset, suffix)}`;
}
