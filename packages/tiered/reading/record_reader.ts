// Serves reads at an offset from the cache, and keeps the leases that reactors hold on it.

import { readBatches } from "@odradek/protocol/records/batch";
import type { RemoteReadRequest, RemoteSlice } from "../contract.ts";
import { StorageError } from "../failure.ts";
import { endOffsetOf } from "../format/manifest.ts";
import type { SegmentIndex } from "../format/segment_index.ts";
import type { Catalog, RemoteLog } from "./catalog.ts";
import type { CachedChunk } from "./chunk_cache.ts";
import { OverdueReads } from "./overdue_reads.ts";
import { ReadAhead, type ReadAheadOptions } from "./read_ahead.ts";

/** A `RemoteSlice` as it crosses threads. */
export interface SharedSlice extends Pick<RemoteSlice, "nextOffset" | "aborted"> {
  readonly bytes?: Uint8Array;
  /** Absent if the bytes are a copy. */
  readonly leaseId?: number;
}

export interface RecordReaderOptions extends ReadAheadOptions {
  readonly catalog: Catalog;
}

type TimedRequest = RemoteReadRequest & { readonly deadlineMs: number };

/** Copies are outside the cache's limit, so they are kept small. */
const COPIED_BYTES_MAX = 64 * 1024;

export class RecordReader {
  readonly #options: RecordReaderOptions;
  readonly #readAhead: ReadAhead;
  readonly #overdue: OverdueReads;
  readonly #leases = new Map<number, () => void>();
  #nextLeaseId = 0;

  constructor(options: RecordReaderOptions) {
    this.#options = options;
    this.#readAhead = new ReadAhead(options);
    this.#overdue = new OverdueReads(options.clock);
  }

  read(prefix: string, request: RemoteReadRequest): Promise<SharedSlice> {
    const { catalog, clock, quota } = this.#options;
    const { offset, upTo, isLookup, waitMs } = request;
    this.#checkQuota(request);
    const timed = { ...request, deadlineMs: clock.monotonic() + waitMs };
    const stream = isLookup ? undefined : this.#readAhead.streamAt(prefix, offset);
    const read = async (log: RemoteLog): Promise<SharedSlice> => {
      const slice = await this.#readFrom(log, timed);
      if (stream !== undefined && slice.bytes !== undefined) {
        const sizeBytes = slice.bytes.length;
        quota.record(sizeBytes);
        this.#readAhead.advance(stream, log, { sizeBytes, nextOffset: slice.nextOffset, upTo });
      }
      return slice;
    };
    const position = `offset ${offset} of "${prefix}"`;
    return this.#overdue.run(position, timed.deadlineMs, () => catalog.query(prefix, read));
  }

  release(leaseId: number): void {
    this.#leases.get(leaseId)?.();
    this.#leases.delete(leaseId);
  }

  #checkQuota({ isLookup }: RemoteReadRequest): void {
    if (isLookup || !this.#options.quota.isExceeded) return;
    const setting = "remote.log.manager.fetch.max.bytes.per.second";
    throw new StorageError("throttled", `The broker has exceeded ${setting}`);
  }

  async #readFrom(log: RemoteLog, request: TimedRequest): Promise<SharedSlice> {
    const { offset, upTo, bytesMax, isLookup, deadlineMs } = request;
    const endOffset = endOffsetOf(log.manifest);
    // A repair may need the deleted records at the start of the first segment.
    const startOffset = log.manifest.entries[0]?.startOffset ?? endOffset;
    if (offset < startOffset) throw log.outside(offset, "deleted");
    if (offset >= endOffset) throw log.outside(offset);
    for await (const entry of log.segmentsWithin(offset, upTo)) {
      const segment = await log.open(entry);
      const block = segment.index.blockAt(offset);
      if (block === segment.index.blockCount) continue;
      const chunkBytes = Math.min(this.#readAhead.chunkBytes, isLookup ? bytesMax : 4 * bytesMax);
      return await this.#options.chunks.use({ segment, block, chunkBytes, deadlineMs }, (chunk) =>
        this.#slice(chunk, segment.index, request),
      );
    }
    return { nextOffset: Math.max(offset, Math.min(upTo, endOffset)) };
  }

  #slice(chunk: CachedChunk, index: SegmentIndex, request: TimedRequest): SharedSlice {
    const { chunks, clock } = this.#options;
    // The chunk stays reserved for the retry.
    if (clock.monotonic() > request.deadlineMs) {
      throw new StorageError("timeout", `The read took longer than ${request.waitMs} ms`);
    }
    const isLeased = chunks.canLease(chunk);
    const bytesMax = isLeased ? request.bytesMax : Math.min(request.bytesMax, COPIED_BYTES_MAX);
    const firstBytesMax = request.minOneBatch ? Number.POSITIVE_INFINITY : request.bytesMax;
    const limits = { offset: request.offset, upTo: request.upTo, bytesMax, firstBytesMax };
    const { start, end, nextOffset } = selectBatches(chunk, index, limits);
    if (request.isLookup || nextOffset >= Math.min(request.upTo, index.endOffset(chunk.end - 1))) {
      chunks.markConsumed(chunk);
    }
    if (start === end) return { nextOffset };
    const { listsAborted, offset } = request;
    const aborted = listsAborted ? index.abortedWithin(offset, nextOffset) : undefined;
    if (!isLeased) return { bytes: chunk.bytes.slice(start, end), nextOffset, aborted };
    const leaseId = this.#nextLeaseId++;
    this.#leases.set(leaseId, chunks.lease(chunk));
    return { bytes: chunk.bytes.subarray(start, end), leaseId, nextOffset, aborted };
  }
}

interface Limits extends Pick<RemoteReadRequest, "offset" | "upTo" | "bytesMax"> {
  readonly firstBytesMax: number;
}

/** Returns positions within the chunk. It parses batches only in the first and the last block. */
function selectBatches(chunk: CachedChunk, index: SegmentIndex, limits: Limits) {
  const { offset, upTo, bytesMax, firstBytesMax } = limits;
  const positionOf = (block: number): number => index.bytesOf({ first: chunk.first, end: block });
  const first = index.blockAt(offset);
  let [start, end, nextOffset] = [positionOf(first), positionOf(first), offset];
  for (let block = first; block < chunk.end; block++) {
    const blockEnd = positionOf(block + 1);
    if (block > first && blockEnd - start <= bytesMax && index.endOffset(block) <= upTo) {
      [end, nextOffset] = [blockEnd, index.endOffset(block)];
      continue;
    }
    for (const batch of readBatches(chunk.bytes.subarray(end, blockEnd))) {
      const batchEnd = end + batch.bytes.length;
      if (batch.nextOffset <= offset) start = batchEnd;
      else if (batch.nextOffset > upTo && batch.baseOffset >= upTo) {
        return { start, end, nextOffset: Math.max(nextOffset, upTo) };
      } else if (batchEnd - start > (start === end ? firstBytesMax : bytesMax)) {
        return { start, end, nextOffset };
      } else nextOffset = batch.nextOffset;
      end = batchEnd;
    }
  }
  return { start, end, nextOffset };
}
