// Copies a segment with new indexes into `.cleaned` files, as a job. The swap of compaction then
// puts the copy in place, so readers and crashes never see a mix of old and new files.

import type { Files, Job } from "@odradek/base";
import { loadProducers } from "../producers/load.ts";
import { CleanedWriter, type RewriteRequest, sourceBatches } from "../rewriting/cleaned_files.ts";
import { SwapChannel } from "../rewriting/swap_channel.ts";
import { segmentFileName } from "../segments/parts.ts";
import { type AbortedTransaction, encodeAborted } from "../segments/transaction_index.ts";

export interface ReindexRequest extends RewriteRequest {
  readonly baseOffset: number;
  readonly endOffset: number;
  /** Set if the transaction index is damaged too; otherwise it is copied. */
  readonly replay: LogOutline | undefined;
}

/** What a replay of the log needs to find the aborted transactions of a segment. */
export interface LogOutline {
  readonly logStartOffset: number;
  /** The base offsets of all segments, ascending. */
  readonly segments: readonly number[];
}

/**
 * Rejects with Fault "corrupt" if the batches are damaged, "disk full" if the copy does not fit.
 */
export const reindexSegment: Job<ReindexRequest, void> = {
  module: import.meta.url,
  name: "reindexSegment",
  isLong: true,
  run: async (request, files, clock) => {
    const { baseOffset, endOffset } = request;
    const writer = new CleanedWriter(files, request, baseOffset);
    try {
      for await (const batch of sourceBatches(files, request, baseOffset))
        await writer.write(batch);
      await writer.finish(await transactionIndex(request, files), baseOffset);
    } finally {
      await writer.close();
    }
    await new SwapChannel(request.channel).offer({ baseOffset, endOffset, compactedTo: 0 }, clock);
  },
};

async function transactionIndex(request: ReindexRequest, files: Files): Promise<Uint8Array> {
  const { directory, baseOffset, endOffset, replay } = request;
  if (replay === undefined) {
    const path = `${directory}/${segmentFileName(baseOffset, "txnindex")}`;
    return (await files.readWhole(path)) ?? new Uint8Array(0);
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
