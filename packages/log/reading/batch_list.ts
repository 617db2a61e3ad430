// Lists the batches of a read by their headers, for readers that choose which batches to send only
// after they have seen their offsets: share groups. This is a lookup (`cold.ts`).

import { assert, type ByteRange, type Lease } from "@odradek/base";
import type { BatchHeaders } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { LogCore } from "../core.ts";
import { leaseOf, type ReadRequest } from "../reads.ts";
import type { BatchVisitor } from "../segments/places.ts";
import type { AbortedTransaction } from "../segments/transaction_index.ts";
import { abortedBetween } from "./lookups.ts";
import { visitInOrder } from "./offset_order.ts";

export interface ListRequest extends ReadRequest {
  /** The list ends with the first batch that reaches this offset. */
  readonly through: number;
}

/** The offsets of a batch; both ends are inclusive. */
export interface BatchSpan {
  readonly firstOffset: number;
  readonly lastOffset: number;
}

export interface ListedBatch extends BatchSpan {
  readonly position: number;
  readonly sizeBytes: number;
}

interface TransactionalBatch extends BatchSpan {
  readonly producerId: number;
}

/** A local segment or a `BatchBuffer`, as one request reads it. */
export interface BatchSource {
  readonly endOffset: number;
  /** Begins at or before the requested offset. Returns whether it has reached the end. */
  visit(visitor: BatchVisitor): boolean;
  lease(range: ByteRange): Lease;
  copy(position: number, length: number): Uint8Array;
  /** At least the aborted transactions between the requested offset and this one. */
  abortedBelow(endOffset: number): readonly AbortedTransaction[];
}

/** Consecutive whole batches of one segment. It is valid until the caller awaits. */
export class BatchList {
  /**
   * The base offset of the first batch, even if that exceeds `bytesMax`; `upTo` if there is none.
   * The log has no records from the requested offset to below it.
   */
  firstOffset: number;
  /** The last offset of the last batch; -1 if the list is empty. */
  lastOffset = -1;
  /** The batches of aborted transactions, if `listsAborted` was set. */
  aborted: readonly BatchSpan[] = [];
  readonly #source: BatchSource;
  readonly #request: ListRequest;
  readonly #baseOffsets: number[] = [];
  readonly #lastOffsets: number[] = [];
  /** The file position of each batch, and the end of the last. */
  readonly #positions: number[] = [];
  readonly #transactional: TransactionalBatch[] = [];

  constructor(source: BatchSource, request: ListRequest) {
    const { upTo } = request;
    this.#source = source;
    this.#request = request;
    this.firstOffset = upTo;
    const hasReachedEnd = source.visit((headers, at, position) => this.#add(headers, at, position));
    // Compaction has left a gap at the end of the segment.
    if (hasReachedEnd && this.lastOffset < 0) this.firstOffset = Math.min(source.endOffset, upTo);
    if (this.#transactional.length > 0) this.aborted = this.#findAborted();
  }

  static read(core: LogCore, request: ListRequest): BatchList {
    const { offset, upTo } = request;
    const index = core.list.indexOf(offset);
    const segment = core.segments[index];
    assert(segment !== undefined, "A read lies within the log", { offset });
    if (segment.isGone || core.isBeingCut) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
    const nextBaseOffset = core.segments[index + 1]?.baseOffset;
    const offsets = { baseOffset: segment.baseOffset, endOffset: nextBaseOffset ?? core.endOffset };
    const sourceFrom = (from: number): BatchSource => ({
      endOffset: nextBaseOffset ?? upTo,
      visit: (visitor) => visitInOrder((one) => segment.visitBatches(from, one), visitor, offsets),
      lease: (range) => leaseOf(segment, range, request),
      copy: (position, length) => segment.copy(position, length),
      abortedBelow: (endOffset) => abortedBetween(core, offset, () => endOffset),
    });
    const list = new BatchList(sourceFrom(offset), request);
    // A lowered base offset looks like a compaction gap, and only the previous batch can show it.
    return list.firstOffset > offset ? new BatchList(sourceFrom(offset - 1), request) : list;
  }

  /** The last offset of the batch that contains `offset`; `offset` itself if none does. */
  endOfBatch(offset: number): number {
    return Math.max(offset, this.#lastOffsets[this.#floorIndex(offset)] ?? offset);
  }

  /** The bytes of the whole batches from one listed offset to another. This is a lookup too. */
  lease(firstOffset: number, lastOffset: number): Lease {
    const position = this.#positions[Math.max(0, this.#floorIndex(firstOffset))] as number;
    const end = this.#positions[Math.max(0, this.#floorIndex(lastOffset)) + 1] as number;
    return this.#source.lease({ position, length: end - position });
  }

  /** The batches whose bytes `lease` returns. */
  between(firstOffset: number, lastOffset: number): ListedBatch[] {
    const batches: ListedBatch[] = [];
    const last = Math.max(0, this.#floorIndex(lastOffset));
    for (let i = Math.max(0, this.#floorIndex(firstOffset)); i <= last; i++) {
      const position = this.#positions[i] as number;
      batches.push({
        firstOffset: this.#baseOffsets[i] as number,
        lastOffset: this.#lastOffsets[i] as number,
        position,
        sizeBytes: (this.#positions[i + 1] as number) - position,
      });
    }
    return batches;
  }

  /** A copy of a batch, which may be read, unlike leased bytes. This is a lookup too. */
  copy({ position, sizeBytes }: ListedBatch): Uint8Array {
    return this.#source.copy(position, sizeBytes);
  }

  /** The index of the last batch that begins at or before an offset; -1 if there is none. */
  #floorIndex(offset: number): number {
    let low = 0;
    let high = this.#baseOffsets.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#baseOffsets[middle] as number) <= offset) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Returns whether to go on with the next batch. */
  #add(headers: BatchHeaders, at: number, position: number): boolean {
    const { offset, through, upTo, bytesMax, minOneBatch, listsAborted } = this.#request;
    // The header of a message of format 0 or 1 has only its last offset.
    const isMessage = headers.isMessage(at);
    const lastOffset = isMessage ? headers.baseOffset(at) : headers.lastOffset(at);
    if (lastOffset < offset) return true;
    const firstOffset = isMessage ? Math.max(offset, this.lastOffset + 1) : headers.baseOffset(at);
    const isFirst = this.lastOffset < 0;
    if (isFirst) this.firstOffset = Math.min(firstOffset, upTo);
    const end = position + headers.sizeBytes(at);
    const fits = end - (this.#positions[0] ?? position) <= bytesMax || (isFirst && minOneBatch);
    if (lastOffset >= upTo || !fits) return false;
    if (isFirst) this.#positions.push(position);
    this.#positions.push(end);
    this.#baseOffsets.push(firstOffset);
    this.#lastOffsets.push(lastOffset);
    this.lastOffset = lastOffset;
    if (listsAborted === true && !isMessage && headers.hasTransactionalRecords(at)) {
      this.#transactional.push({ firstOffset, lastOffset, producerId: headers.producerId(at) });
    }
    return lastOffset < through;
  }

  #findAborted(): BatchSpan[] {
    const aborted = this.#source.abortedBelow(this.lastOffset + 1);
    const byProducer = Map.groupBy(aborted, ({ producerId }) => producerId);
    return this.#transactional.filter(({ firstOffset, producerId }) =>
      byProducer
        .get(producerId)
        ?.some((one) => one.firstOffset <= firstOffset && firstOffset <= one.lastOffset),
    );
  }
}
