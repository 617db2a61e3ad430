// The cache of records. A chunk is a range of blocks that is downloaded straight into shared memory
// and verified once; reactors send it from there. Under pressure:
//
// - Read-ahead replaces only chunks that were read to their end, or abandoned.
// - A read also replaces read-ahead, but not a chunk that another read has just waited for.
// - If it finds no space, it takes one block outside the arena, or waits in line for it. That block
//   is never leased, so neither stalled sockets nor a batch larger than the cache can stop reads.

import type { Clock, Timer } from "@odradek/base";
import { droppedObject, hasKind, StorageError } from "../failure.ts";
import type { BlockSpan } from "../format/segment_index.ts";
import { Arena } from "./arena.ts";
import type { OpenSegment } from "./catalog.ts";
import { checkedDownload, type DownloadContext } from "./checked_download.ts";

export interface ChunkCacheOptions extends DownloadContext {
  readonly clock: Clock;
  readonly capacityBytes: number;
}

export interface CachedChunk {
  readonly key: string;
  readonly bytes: Uint8Array;
  readonly first: number;
  /** The end of its blocks. A corrupt block lowers it. */
  end: number;
  loaded: Promise<void>;
  /** The download, reads and leases that use the memory. */
  pins: number;
  leases: number;
  state: "prefetched" | "requested" | "consumed" | "dropped";
  loadedMs: number;
  usedMs: number;
}

export interface ChunkRequest {
  readonly segment: OpenSegment;
  readonly block: number;
  /** The size to download if the block is not cached. */
  readonly chunkBytes: number;
}

interface Waiter extends ChunkRequest, PromiseWithResolvers<CachedChunk> {
  readonly deadlineMs: number;
}

/** A read that timed out has this long to return for its download. */
const RESERVED_MS = 2000;
const ABANDONED_MS = 10_000;
const RETRY_MS = 100;
const LEASED_SHARE_MAX = 3 / 4;

export class ChunkCache {
  readonly #options: ChunkCacheOptions;
  readonly #arena: Arena<CachedChunk>;
  readonly #byKey = new Map<string, CachedChunk[]>();
  readonly #waiters = new Set<Waiter>();
  /** The chunk outside the arena. */
  #overflow: CachedChunk | undefined;
  #retry: Timer | undefined;
  #sizeBytes = 0;
  #leasedBytes = 0;

  constructor(options: ChunkCacheOptions) {
    this.#options = options;
    this.#arena = new Arena(options.capacityBytes);
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Runs `read` on a chunk that has the block. The deadline ends only the wait for space. */
  async use<Result>(
    request: ChunkRequest & { readonly deadlineMs: number },
    read: (chunk: CachedChunk) => Result,
  ): Promise<Result> {
    const { segment, block } = request;
    for (;;) {
      const cached = this.#find(request);
      const chunk = cached ? this.#pin(cached) : await this.#waitForSpace(request);
      try {
        await chunk.loaded;
        // A corrupt block has cut the chunk short, so later blocks need their own download.
        if (block > chunk.end) continue;
        if (block === chunk.end) throw segment.index.corruptBlock(chunk.key, block);
        if (chunk.state === "dropped") throw droppedObject(chunk.key);
        return read(chunk);
      } finally {
        this.#unpin(chunk);
      }
    }
  }

  /** Starts a download if necessary. Returns the end of the chunk; undefined without space. */
  prefetch(request: ChunkRequest): number | undefined {
    const cached = this.#find(request);
    if (cached !== undefined) {
      // Another reader has finished with it, but this one still needs it.
      if (cached.state === "consumed") cached.state = "prefetched";
      cached.usedMs = this.#options.clock.monotonic();
      return cached.end;
    }
    return this.#waiters.size > 0 ? undefined : this.#place(request, isSpent)?.end;
  }

  /** Makes a chunk the first choice for eviction. */
  markConsumed(chunk: CachedChunk): void {
    if (chunk.state !== "dropped") chunk.state = "consumed";
  }

  /** If false, the caller must copy the bytes. */
  canLease(chunk: CachedChunk): boolean {
    const limit = LEASED_SHARE_MAX * this.#arena.capacityBytes;
    return chunk !== this.#overflow && (chunk.leases > 0 || this.#leasedBytes < limit);
  }

  /** Keeps a chunk's memory unchanged until the returned function is called, once. */
  lease(chunk: CachedChunk): () => void {
    chunk.pins++;
    if (chunk.leases++ === 0) this.#leasedBytes += chunk.bytes.length;
    return () => {
      if (--chunk.leases === 0) this.#leasedBytes -= chunk.bytes.length;
      this.#unpin(chunk);
    };
  }

  dropUnder(prefix: string): void {
    for (const [key, chunks] of this.#byKey) {
      if (key.startsWith(prefix)) for (const chunk of chunks) this.#drop(chunk);
    }
  }

  #find({ segment, block }: ChunkRequest): CachedChunk | undefined {
    return this.#byKey.get(segment.key)?.find(({ first, end }) => first <= block && block < end);
  }

  #pin(chunk: CachedChunk): CachedChunk {
    chunk.pins++;
    chunk.state = "requested";
    chunk.usedMs = this.#options.clock.monotonic();
    return chunk;
  }

  #unpin(chunk: CachedChunk): void {
    if (--chunk.pins > 0) return;
    if (chunk.state === "dropped") this.#free(chunk);
    this.#admitWaiters();
  }

  #waitForSpace(request: ChunkRequest & { readonly deadlineMs: number }): Promise<CachedChunk> {
    const waiter = { ...request, ...Promise.withResolvers<CachedChunk>() };
    this.#waiters.add(waiter);
    this.#admitWaiters();
    return waiter.promise;
  }

  #admitWaiters(): void {
    const { clock } = this.#options;
    for (const waiter of this.#waiters) {
      const chunk = this.#find(waiter) ?? this.#placeRequested(waiter);
      if (chunk !== undefined) waiter.resolve(this.#pin(chunk));
      else if (clock.monotonic() < waiter.deadlineMs) break;
      else waiter.reject(new StorageError("timeout", "The cache of tiered storage is full"));
      this.#waiters.delete(waiter);
    }
    if (this.#waiters.size === 0) return;
    this.#retry ??= clock.schedule(RETRY_MS, () => {
      this.#retry = undefined;
      this.#admitWaiters();
    });
  }

  #placeRequested(request: ChunkRequest): CachedChunk | undefined {
    const oneBlock = { ...request, chunkBytes: 0 };
    return (
      this.#place(request, isSpent) ??
      this.#place(oneBlock, isSpent) ??
      this.#place(oneBlock, isUnreserved) ??
      this.#placeOutside(request)
    );
  }

  #place(request: ChunkRequest, isEvictable: typeof isSpent): CachedChunk | undefined {
    const { segment, block, chunkBytes } = request;
    let { end } = segment.index.rangeFrom(block, chunkBytes);
    for (const { first } of this.#byKey.get(segment.key) ?? []) {
      if (first > block) end = Math.min(end, first);
    }
    const [range, nowMs] = [{ first: block, end }, this.#options.clock.monotonic()];
    const length = segment.index.bytesOf(range);
    const vacancy = this.#arena.find(length, (other) => isEvictable(other, nowMs));
    if (vacancy === undefined) return undefined;
    for (const other of vacancy.displaced) this.#drop(other);
    const chunk = this.#add(segment, range, vacancy.bytes);
    this.#arena.claim(chunk.bytes, chunk);
    return chunk;
  }

  #placeOutside({ segment, block }: ChunkRequest): CachedChunk | undefined {
    if (this.#overflow !== undefined) {
      if (!isUnreserved(this.#overflow, this.#options.clock.monotonic())) return undefined;
      this.#drop(this.#overflow);
    }
    const range = { first: block, end: block + 1 };
    this.#overflow = this.#add(segment, range, new Uint8Array(segment.index.bytesOf(range)));
    return this.#overflow;
  }

  #add(segment: OpenSegment, range: BlockSpan, bytes: Uint8Array): CachedChunk {
    const { clock, report } = this.#options;
    const { key } = segment;
    const download = async (): Promise<void> => {
      const end = await this.#download(segment, range, bytes);
      chunk.loadedMs = chunk.usedMs = clock.monotonic();
      chunk.end = end;
      if (chunk.end === range.first) this.#drop(chunk);
    };
    const usage = { pins: 1, leases: 0, loadedMs: 0, usedMs: 0 };
    const loaded = download();
    const chunk: CachedChunk = { key, bytes, ...range, ...usage, state: "prefetched", loaded };
    this.#byKey.set(key, [...(this.#byKey.get(key) ?? []), chunk]);
    this.#sizeBytes += bytes.length;
    const failed = (error: unknown): void => {
      this.#drop(chunk);
      report(error);
    };
    void loaded.catch(failed).then(() => this.#unpin(chunk));
    return chunk;
  }

  /** Returns the end of the intact blocks. */
  async #download({ key, index }: OpenSegment, range: BlockSpan, bytes: Uint8Array) {
    let end = range.end;
    try {
      await checkedDownload(this.#options, async (objects) => {
        end = range.end;
        await objects.get(key, index.position(range.first), bytes);
        end = index.findCorrupt(range, bytes) ?? end;
        if (end < range.end) throw index.corruptBlock(key, end);
      });
    } catch (error) {
      if (!hasKind(error, "corrupt") || end === range.end) throw error;
      this.#options.report(error);
    }
    return end;
  }

  /** Hides a chunk from later reads. Its memory is freed with its last pin. */
  #drop(chunk: CachedChunk): void {
    if (chunk.state === "dropped") return;
    chunk.state = "dropped";
    const others = this.#byKey.get(chunk.key)?.filter((other) => other !== chunk) ?? [];
    if (others.length > 0) this.#byKey.set(chunk.key, others);
    else this.#byKey.delete(chunk.key);
    if (chunk.pins === 0) this.#free(chunk);
  }

  #free(chunk: CachedChunk): void {
    this.#sizeBytes -= chunk.bytes.length;
    if (chunk === this.#overflow) this.#overflow = undefined;
    else this.#arena.free(chunk.bytes);
  }
}

function isSpent({ pins, state, usedMs }: CachedChunk, nowMs: number): boolean {
  return pins === 0 && (state === "consumed" || nowMs - usedMs > ABANDONED_MS);
}

function isUnreserved({ pins, state, loadedMs }: CachedChunk, nowMs: number): boolean {
  return pins === 0 && (state !== "requested" || nowMs - loadedMs > RESERVED_MS);
}
