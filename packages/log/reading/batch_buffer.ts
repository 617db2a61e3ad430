// Batches in memory that can be read like a log, such as a range of a remote segment.

import type { ByteRange, Lease } from "@odradek/base";
import { BatchHeaders } from "@odradek/protocol/records/batch";
import type { LogSlice, ReadRequest } from "../reads.ts";
import type { BatchVisitor } from "../segments/places.ts";
import type { AbortedTransaction } from "../segments/transaction_index.ts";
import { BatchList, type BatchSource, type ListRequest } from "./batch_list.ts";

export interface BufferedBatches {
  readonly startOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
  /** All batches of that range, whole and verified. */
  readonly bytes: Uint8Array;
  /** The aborted transactions that overlap the range. */
  readonly aborted: readonly AbortedTransaction[];
}

export class BatchBuffer implements BatchSource {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly #bytes: Uint8Array;
  readonly #aborted: readonly AbortedTransaction[];

  constructor({ startOffset, endOffset, bytes, aborted }: BufferedBatches) {
    this.startOffset = startOffset;
    this.endOffset = endOffset;
    this.#bytes = bytes;
    this.#aborted = aborted;
  }

  get sizeBytes(): number {
    return this.#bytes.length;
  }

  /** As `PartitionLog.withBatches`. */
  withBatches<T>(request: ListRequest, lookup: (batches: BatchList) => T): T {
    return lookup(new BatchList(this, request));
  }

  /** As `PartitionLog.read`, without the aborted transactions. */
  read(request: ReadRequest): LogSlice {
    const list = new BatchList(this, { ...request, through: request.upTo });
    const lease = list.lastOffset < 0 ? undefined : list.lease(request.offset, list.lastOffset);
    return { lease, sizeBytes: lease?.bytes.length ?? 0 };
  }

  visit(visitor: BatchVisitor): boolean {
    const headers = new BatchHeaders(this.#bytes);
    for (let at = 0; at < this.sizeBytes; at += headers.sizeBytes(at)) {
      if (!visitor(headers, at, at)) return false;
    }
    return true;
  }

  lease({ position, length }: ByteRange): Lease {
    const bytes = this.#bytes.subarray(position, position + length);
    return { bytes, isBuffered: true, release: () => undefined };
  }

  copy(position: number, length: number): Uint8Array {
    return this.#bytes.slice(position, position + length);
  }

  abortedBelow(): readonly AbortedTransaction[] {
    return this.#aborted;
  }
}
