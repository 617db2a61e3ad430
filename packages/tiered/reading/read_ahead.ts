// Recognizes sequential readers by their offsets, divides the cache among them, and downloads
// ahead of each in parallel. The distance grows with the bytes read, so a short read costs little.

import type { Clock } from "@odradek/base";
import type { SegmentEntry } from "../format/manifest.ts";
import type { Quota } from "../quota.ts";
import type { Tuning } from "../tuning.ts";
import type { RemoteLog } from "./catalog.ts";
import type { ChunkCache } from "./chunk_cache.ts";

export interface ReadAheadOptions {
  readonly clock: Clock;
  readonly chunks: ChunkCache;
  /** The capacities of the caches of records and of indexes. */
  readonly recordBytes: number;
  readonly metadataBytes: number;
  readonly quota: Quota;
  readonly tuning: Tuning;
  readonly report: (error: unknown) => void;
}

/** One sequential reader of a partition. */
export interface Stream {
  readonly prefix: string;
  /** The range of its last read. It may continue anywhere within it. */
  offset: number;
  nextOffset: number;
  readBytes: number;
  /** The value of `readBytes` at which read-ahead is extended. */
  dueBytes: number;
  usedMs: number;
}

export interface StreamProgress {
  readonly sizeBytes: number;
  readonly nextOffset: number;
  readonly upTo: number;
}

const IDLE_MS = 10_000;
const STREAMS_MAX = 4096;
const SEGMENTS_AHEAD_MAX = 64;
/** The bytes that are read ahead for each byte read. */
const GROWTH = 8;
/** The rest of the cache is for leases, new readers and fragmentation. */
const PLANNED_SHARE = 3 / 4;

export class ReadAhead {
  readonly #options: ReadAheadOptions;
  /** In the order of use. */
  readonly #streams = new Set<Stream>();
  readonly #byPrefix = new Map<string, Set<Stream>>();

  constructor(options: ReadAheadOptions) {
    this.#options = options;
  }

  /**
   * The size of a download. Each reader gets space for three, or for one if those would be so small
   * that a request costs more CPU time than its bytes.
   */
  get chunkBytes(): number {
    const { tuning, recordBytes } = this.#options;
    const share = this.#shareOf(recordBytes);
    return Math.min(tuning.chunkBytes, share, Math.max(share / 3, tuning.chunkBytes / 4));
  }

  streamAt(prefix: string, offset: number): Stream {
    const usedMs = this.#options.clock.monotonic();
    for (const oldest of this.#streams) {
      if (usedMs - oldest.usedMs < IDLE_MS && this.#streams.size < STREAMS_MAX) break;
      this.#remove(oldest);
    }
    const own = this.#byPrefix.get(prefix) ?? new Set();
    const known =
      own.values().find((one) => one.nextOffset === offset) ??
      own.values().find((one) => one.offset <= offset && offset < one.nextOffset);
    const position = { offset, nextOffset: offset, usedMs };
    const stream = Object.assign(known ?? { prefix, readBytes: 0, dueBytes: 0 }, position);
    this.#byPrefix.set(prefix, own.add(stream));
    this.#streams.delete(stream);
    this.#streams.add(stream);
    return stream;
  }

  advance(stream: Stream, log: RemoteLog, progress: StreamProgress): void {
    const { tuning, quota, recordBytes, report } = this.#options;
    stream.nextOffset = progress.nextOffset;
    stream.readBytes += progress.sizeBytes;
    // A reader that continues in the local log leaves its share to the others.
    const isFinished = progress.nextOffset >= progress.upTo;
    if (isFinished) this.#remove(stream);
    if (isFinished || stream.readBytes < stream.dueBytes) return;
    const aheadBytes = Math.min(
      tuning.readAheadBytes,
      quota.bytesPerSecond,
      GROWTH * stream.readBytes,
      // The last chunk may reach beyond the distance, and has at least one batch.
      this.#shareOf(recordBytes) - Math.max(this.chunkBytes, progress.sizeBytes),
    );
    if (aheadBytes <= 0) return;
    stream.dueBytes = stream.readBytes + Math.min(aheadBytes / GROWTH, this.chunkBytes / 2);
    this.#extend(log, progress, aheadBytes).catch(report);
  }

  async #extend(
    log: RemoteLog,
    { nextOffset, upTo }: StreamProgress,
    aheadBytes: number,
  ): Promise<void> {
    const { metadataBytes, report } = this.#options;
    let [distance, count, indexBytes] = [0, 0, 0];
    for await (const segment of log.segmentsWithin(nextOffset, upTo)) {
      indexBytes += segment.indexBytes;
      if (count > 0 && indexBytes > this.#shareOf(metadataBytes)) return;
      const bytes = aheadBytes - distance;
      const remaining = this.#prefetch(log, segment, { offset: nextOffset, bytes });
      if (segment.startOffset < nextOffset) distance += await remaining;
      else {
        remaining.catch(report);
        distance += segment.sizeBytes;
      }
      // Indexes are loaded twice as far ahead, because the download of records needs them.
      if (distance >= 2 * aheadBytes || ++count === SEGMENTS_AHEAD_MAX) return;
    }
  }

  /** Returns the size of the segment from the offset on. */
  async #prefetch(
    log: RemoteLog,
    entry: SegmentEntry,
    { offset, bytes }: { readonly offset: number; readonly bytes: number },
  ): Promise<number> {
    const segment = await log.open(entry);
    const { index } = segment;
    let block: number | undefined = index.blockAt(offset);
    const start = index.position(block);
    const limit = Math.min(start + bytes, entry.sizeBytes);
    while (block !== undefined && index.position(block) < limit) {
      block = this.#options.chunks.prefetch({ segment, block, chunkBytes: this.chunkBytes });
    }
    return entry.sizeBytes - start;
  }

  #shareOf(capacityBytes: number): number {
    return (PLANNED_SHARE * capacityBytes) / Math.max(1, this.#streams.size);
  }

  #remove(stream: Stream): void {
    const own = this.#byPrefix.get(stream.prefix);
    this.#streams.delete(stream);
    own?.delete(stream);
    if (own?.size === 0) this.#byPrefix.delete(stream.prefix);
  }
}
