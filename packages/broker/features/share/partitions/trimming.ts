// Removes the records that a share fetch has not acquired from the batches of its response.
// Otherwise a worker that takes one record at a time receives the whole batch for each.

import type { Lease, MemoryBudget } from "@odradek/base";
import { ReservedLease } from "@odradek/base/reserved_lease";
import type { BatchList, ListedBatch } from "@odradek/log";
import { BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { IndexedBatch } from "./indexed_batch.ts";
import { type OffsetSpan, sizeOf } from "./state/ranges.ts";

/** A smaller saving is less than the overhead of a request. */
const SAVED_BYTES_MIN = 256;
/** A larger response is sent from the log's mapping, without a copy. */
const COPIED_BYTES_MAX = 256 * 1024;
/** These two limit the time for which one fetch blocks the reactor. */
const INDEXED_BYTES_MAX = 2 * 1024 * 1024;
const INDEXED_PER_FETCH_MAX = 2;
const CACHE_BYTES_MAX = 8 * 1024 * 1024;
const ENTRY_OVERHEAD_BYTES = 512;

interface AcquiredPart {
  readonly batch: ListedBatch;
  readonly spans: readonly OffsetSpan[];
  /** The acquired fraction of the batch's offsets. */
  readonly fraction: number;
}

/** One for all share partitions of a reactor. */
export class BatchTrimmer {
  /** Least recently used first. Undefined: the batch cannot be trimmed. */
  readonly #cache = new Map<string, IndexedBatch | undefined>();
  #cachedBytes = 0;
  #scopeCount = 0;
  readonly #memory: MemoryBudget | undefined;

  /** Batches are sent whole while `memory` has no space for a trimmed copy. */
  constructor(memory?: MemoryBudget) {
    this.#memory = memory;
  }

  /** Identifies a log for as long as it cannot be truncated. */
  newScope(): number {
    return this.#scopeCount++;
  }

  clear(): void {
    this.#cache.clear();
    this.#cachedBytes = 0;
  }

  /** The bytes for acquired offsets, which are ascending and not empty. This is a lookup. */
  lease(scope: number, batches: BatchList, acquired: readonly OffsetSpan[]): Lease {
    const { firstOffset } = acquired[0] as OffsetSpan;
    const { lastOffset } = acquired.at(-1) as OffsetSpan;
    const listed = batches.between(firstOffset, lastOffset);
    const parts = acquiredParts(listed, acquired);
    if (!isWorthTrimming(listed, parts)) return batches.lease(firstOffset, lastOffset);
    let indexedCount = 0;
    const pieces = parts.map(({ batch, spans, fraction }) => {
      const key = `${scope} ${batch.firstOffset} ${batch.sizeBytes}`;
      const isWhole =
        fraction === 1 || (!this.#cache.has(key) && ++indexedCount > INDEXED_PER_FETCH_MAX);
      const indexed = isWhole ? undefined : this.#indexed(key, () => batches.copy(batch));
      return indexed?.select(spans) ?? batch;
    });
    const sizeBytes = pieces.reduce((sum, piece) => sum + piece.sizeBytes, 0);
    if (sizeBytes > 2 * COPIED_BYTES_MAX) return batches.lease(firstOffset, lastOffset);
    // A read may abandon the lookup, so all reads come before the reservation.
    const sources = pieces.map((piece) => ("bytes" in piece ? piece.bytes : batches.copy(piece)));
    const memory = this.#memory;
    if (memory?.tryReserve(sizeBytes) === false) return batches.lease(firstOffset, lastOffset);
    const bytes = new Uint8Array(sizeBytes);
    let at = 0;
    for (const source of sources) {
      bytes.set(source, at);
      at += source.length;
    }
    return memory ? new ReservedLease(bytes, memory) : { bytes, release: () => undefined };
  }

  #indexed(key: string, read: () => Uint8Array): IndexedBatch | undefined {
    const cache = this.#cache;
    const indexed = cache.has(key) ? cache.get(key) : IndexedBatch.of(read());
    if (!cache.delete(key)) this.#cachedBytes += entryBytes(indexed);
    for (const [oldest, evicted] of cache) {
      if (this.#cachedBytes <= CACHE_BYTES_MAX) break;
      cache.delete(oldest);
      this.#cachedBytes -= entryBytes(evicted);
    }
    cache.set(key, indexed);
    return indexed;
  }
}

function entryBytes(indexed: IndexedBatch | undefined): number {
  return ENTRY_OVERHEAD_BYTES + (indexed?.memoryBytes ?? 0);
}

/** Omits the batches without acquired offsets, except the last: it shows how far the read went. */
function acquiredParts(
  listed: readonly ListedBatch[],
  acquired: readonly OffsetSpan[],
): AcquiredPart[] {
  const parts: AcquiredPart[] = [];
  let next = 0;
  for (const batch of listed) {
    const spans: OffsetSpan[] = [];
    let count = 0;
    for (let span = acquired[next]; span !== undefined; span = acquired[++next]) {
      const firstOffset = Math.max(span.firstOffset, batch.firstOffset);
      const lastOffset = Math.min(span.lastOffset, batch.lastOffset);
      if (firstOffset <= lastOffset) {
        spans.push({ firstOffset, lastOffset });
        count += lastOffset - firstOffset + 1;
      }
      if (span.lastOffset > batch.lastOffset) break;
    }
    if (count > 0 || batch === listed.at(-1)) {
      parts.push({ batch, spans, fraction: count / sizeOf(batch) });
    }
  }
  return parts;
}

/** Estimates the result as if the records of a batch had the same size. */
function isWorthTrimming(listed: readonly ListedBatch[], parts: readonly AcquiredPart[]): boolean {
  const storedBytes = listed.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let bytes = 0;
  for (const { batch, fraction } of parts) {
    if (batch.sizeBytes > INDEXED_BYTES_MAX) return false;
    bytes += BATCH_HEADER_BYTES + fraction * (batch.sizeBytes - BATCH_HEADER_BYTES);
  }
  return bytes <= Math.min(storedBytes / 2, storedBytes - SAVED_BYTES_MIN, COPIED_BYTES_MAX);
}
