// Streams the batches of a backed-up partition, with several indexes and ranges in flight and
// reused buffers. It can skip what is damaged.

import { corruptObject, hasKind } from "../failure.ts";
import { dataKey } from "../format/keys.ts";
import type { PageEntry, SegmentEntry } from "../format/manifest.ts";
import { walkSegments } from "../format/manifest_tree.ts";
import type { BlockSpan, SegmentIndex } from "../format/segment_index.ts";
import { readIndex, readPage } from "../format/stored_log.ts";
import { type PointPartition, readPartitionManifest } from "./reader.ts";

/** The offsets [startOffset, endOffset) that a download has skipped. */
export interface UnreadableRange {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly problem: string;
}

export interface DownloadOptions {
  /** The size of a range, unless one block is larger. */
  readonly chunkBytes?: number | undefined;
  /** With it, a missing or corrupt object does not end the download. */
  readonly skipped?: ((range: UnreadableRange) => void) | undefined;
}

type Extent = Omit<UnreadableRange, "problem">;

interface Range {
  readonly segment: SegmentEntry;
  readonly index: SegmentIndex;
  readonly span: BlockSpan;
}

const CHUNK_BYTES = 4 * 2 ** 20;
/** The buffers of one partition, in chunks. The caller has one, and the others are being filled. */
const CHUNKS_MAX = 3;
/** The indexes, and the small ranges, that are in flight. */
const REQUESTS_MAX = 16;
/** A download can also be corrupted in transit. */
const DAMAGED_READS_MAX = 3;

/**
 * Yields verified blocks, from the one with `offset` to the partition's end. Each array is valid
 * until the next is taken. Rejects with StorageError.
 */
export function downloadPartition(
  partition: PointPartition,
  offset: number,
  options: DownloadOptions = {},
): AsyncGenerator<Uint8Array> {
  return new Download(partition, options).from(Math.max(offset, partition.startOffset));
}

/** The failure is thrown in order, unless the caller stops earlier. */
function inBackground<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}

class Download {
  readonly #partition: PointPartition;
  readonly #chunkBytes: number;
  readonly #skipped: DownloadOptions["skipped"];

  constructor(partition: PointPartition, { chunkBytes = CHUNK_BYTES, skipped }: DownloadOptions) {
    this.#partition = partition;
    this.#chunkBytes = chunkBytes;
    this.#skipped = skipped;
  }

  async *from(offset: number): AsyncGenerator<Uint8Array> {
    const chunkBytes = this.#chunkBytes;
    const pending: { readonly buffer: ArrayBuffer; readonly runs: Promise<Uint8Array[]> }[] = [];
    let spare: ArrayBuffer | undefined;
    let bufferedBytes = 0;
    for await (const range of this.#ranges(offset)) {
      const length = range.index.bytesOf(range.span);
      const isSmall = 2 * length < chunkBytes;
      const reused =
        !isSmall && spare !== undefined && spare.byteLength >= length ? spare : undefined;
      const buffer = reused ?? new ArrayBuffer(isSmall ? length : Math.max(length, chunkBytes));
      if (!isSmall) spare = undefined;
      const runs = inBackground(this.#read(range, new Uint8Array(buffer, 0, length)));
      pending.push({ buffer, runs });
      bufferedBytes += buffer.byteLength;
      while (pending.length >= REQUESTS_MAX || bufferedBytes > (CHUNKS_MAX - 1) * chunkBytes) {
        const first = pending.shift() as (typeof pending)[number];
        yield* await first.runs;
        bufferedBytes -= first.buffer.byteLength;
        if (first.buffer.byteLength >= chunkBytes) spare = first.buffer;
      }
    }
    for (const { runs } of pending) yield* await runs;
  }

  async *#ranges(offset: number): AsyncGenerator<Range> {
    for await (const { segment, index } of this.#indexes(offset)) {
      if (index === undefined) continue;
      for (let first = index.blockAt(offset); first < index.blockCount;) {
        const span = index.rangeFrom(first, this.#chunkBytes);
        yield { segment, index, span };
        first = span.end;
      }
    }
  }

  async *#indexes(offset: number) {
    const partition = this.#partition;
    const { log } = partition;
    const manifest = await this.#unlessDamaged(partition, () => readPartitionManifest(partition));
    if (manifest === undefined) return;
    const loadPage = async (page: PageEntry) =>
      (await this.#unlessDamaged(page, () => readPage(log, page))) ?? [];
    const open = async (segment: SegmentEntry) => {
      return { segment, index: await this.#unlessDamaged(segment, () => readIndex(log, segment)) };
    };
    const pending: ReturnType<typeof open>[] = [];
    for await (const segment of walkSegments(manifest, loadPage, (one) => one.endOffset > offset)) {
      if (pending.push(inBackground(open(segment))) < REQUESTS_MAX) continue;
      yield await (pending.shift() as ReturnType<typeof open>);
    }
    for (const opening of pending) yield await opening;
  }

  /** Returns the intact runs of blocks. */
  async #read(range: Range, target: Uint8Array): Promise<Uint8Array[]> {
    const { segment, index, span } = range;
    const { objects, prefix } = this.#partition.log;
    const key = dataKey(prefix, segment.name, "log");
    const download = async (): Promise<Uint8Array[]> => {
      await objects.get(key, index.position(span.first), target);
      const block = index.findCorrupt(span, target);
      if (block === undefined) return [target];
      throw corruptObject(key, `the block at byte ${index.position(block)} fails its checksum`);
    };
    if (this.#skipped === undefined) return await download();
    if (span.end - span.first === 1) {
      const startOffset = span.first === 0 ? segment.startOffset : index.endOffset(span.first - 1);
      const extent = { startOffset, endOffset: index.endOffset(span.first) };
      return (await this.#unlessDamaged(extent, download)) ?? [];
    }
    try {
      return await download();
    } catch (error) {
      if (!hasKind(error, "missing", "corrupt")) throw error;
    }
    const runs: Uint8Array[] = [];
    for (let first = span.first; first < span.end; first++) {
      const block = { first, end: first + 1 };
      const at = index.bytesOf({ first: span.first, end: first });
      const bytes = target.subarray(at, at + index.bytesOf(block));
      runs.push(...(await this.#read({ ...range, span: block }, bytes)));
    }
    return runs;
  }

  async #unlessDamaged<T>(extent: Extent, read: () => Promise<T>): Promise<T | undefined> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await read();
      } catch (error) {
        if (this.#skipped === undefined || !hasKind(error, "missing", "corrupt")) throw error;
        if (error.kind === "corrupt" && attempt < DAMAGED_READS_MAX) continue;
        const startOffset = Math.max(extent.startOffset, this.#partition.startOffset);
        this.#skipped({ startOffset, endOffset: extent.endOffset, problem: error.message });
        return undefined;
      }
    }
  }
}
