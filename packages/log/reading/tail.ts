// Keeps copies of the batches that were appended last, so that consumers and followers at the end
// of a log are served without an index search, a system call or a page fault.
//
// All logs of a thread share one ring of chunks, so the memory does not depend on the number of
// partitions. Each entry links to the previous one of its segment, and a segment only stores the
// address of its last entry. Addresses only grow, so an entry whose chunk was reused is recognized.
// A chunk is not reused while a response refers to it.

import type { Files, Lease } from "@odradek/base";
import { type Batch, MAGIC } from "@odradek/protocol/records/batch";

const CHUNK_BYTES = 128 * 1024;
const CHUNKS = 16;
/** Addresses are multiples of 8, which a float64 holds exactly up to 2^56. */
const TURNS_MAX = 2 ** 56 / CHUNK_BYTES;
/** Limits a batch and a read. Above it, sending from the mapped file is cheaper than copying. */
export const TAIL_BYTES_MAX = 32 * 1024;
/** Limits the entries that a read visits before it falls back to the index. */
const ENTRIES_MAX = 64;

/** The address of no entry. */
export const NO_ENTRY = -1;

/** The cells of an entry's header, each a float64. The batch follows them. */
const [PREVIOUS, BASE_OFFSET, NEXT_OFFSET, SIZE, HEADER_CELLS] = [0, 1, 2, 3, 4];
const CELL_BYTES = Float64Array.BYTES_PER_ELEMENT;
const HEADER_BYTES = HEADER_CELLS * CELL_BYTES;

/** The offsets to read: from the batch that contains `offset`, to the last that ends by `upTo`. */
export interface TailRange {
  readonly offset: number;
  readonly upTo: number;
}

class Chunk {
  readonly buffer = new ArrayBuffer(CHUNK_BYTES);
  readonly bytes = new Uint8Array(this.buffer);
  readonly cells = new Float64Array(this.buffer);
  /** The address of its first byte. */
  address = NO_ENTRY;
  leases = 0;
}

class ChunkLease implements Lease {
  readonly bytes: Uint8Array;
  #chunk: Chunk | undefined;

  constructor(chunk: Chunk, start: number, length: number) {
    this.bytes = new Uint8Array(chunk.buffer, start, length);
    this.#chunk = chunk;
    chunk.leases++;
  }

  release(): void {
    if (this.#chunk !== undefined) this.#chunk.leases--;
    this.#chunk = undefined;
  }
}

const rings = new WeakMap<Files, TailRing>();

export class TailRing {
  /** Allocated at their first use. */
  readonly #chunks: Chunk[] = [];
  #current: Chunk | undefined;
  #usedBytes = 0;
  /** The number of chunks that were filled or skipped. */
  #turns: number;
  /** The result of the last `find`: the addresses of its entries, newest first. */
  readonly #found = new Float64Array(ENTRIES_MAX);
  #foundCount = 0;
  #foundBytes = 0;

  /** Tests start near the limit of the addresses. */
  constructor(firstTurn = 0) {
    this.#turns = firstTurn;
  }

  /** The ring of the thread that uses these files. */
  static of(files: Files): TailRing {
    const ring = rings.get(files) ?? new TailRing();
    rings.set(files, ring);
    return ring;
  }

  /** Copies a batch that follows the entry `previous`. Returns its address, or NO_ENTRY. */
  add(previous: number, batch: Batch): number {
    const { bytes } = batch;
    if (bytes.length > TAIL_BYTES_MAX || batch.magic !== MAGIC) return NO_ENTRY;
    const start = this.#allocate(HEADER_BYTES + bytes.length);
    if (start < 0) return NO_ENTRY;
    const chunk = this.#current as Chunk;
    const cell = start / CELL_BYTES;
    chunk.cells[cell + PREVIOUS] = previous;
    chunk.cells[cell + BASE_OFFSET] = batch.baseOffset;
    chunk.cells[cell + NEXT_OFFSET] = batch.nextOffset;
    chunk.cells[cell + SIZE] = bytes.length;
    chunk.bytes.set(bytes, start + HEADER_BYTES);
    return chunk.address + start;
  }

  /** Returns the size of a range in the entries up to `last`, or 0 if they lack part of it. */
  find(last: number, { offset, upTo }: TailRange): number {
    let address = last;
    let count = 0;
    let sizeBytes = 0;
    for (let visited = 0; visited < ENTRIES_MAX && sizeBytes <= TAIL_BYTES_MAX; visited++) {
      const chunk = this.#chunkOf(address);
      if (chunk === undefined) return 0;
      const { cells } = chunk;
      const cell = (address - chunk.address) / CELL_BYTES;
      const nextOffset = cells[cell + NEXT_OFFSET] as number;
      if (nextOffset > offset && nextOffset <= upTo) {
        this.#found[count++] = address;
        sizeBytes += (cells[cell + SIZE] as number) | 0;
      }
      if ((cells[cell + BASE_OFFSET] as number) <= offset) {
        this.#foundCount = count;
        this.#foundBytes = sizeBytes;
        return sizeBytes <= TAIL_BYTES_MAX ? sizeBytes : 0;
      }
      address = cells[cell + PREVIOUS] as number;
    }
    return 0;
  }

  /**
   * Leases the bytes that `find` has just found. Returns undefined if several batches have to be
   * joined, and there is no space for that.
   */
  leaseFound(): Lease | undefined {
    const length = this.#foundBytes;
    if (this.#foundCount === 1) {
      const address = this.#found[0] as number;
      const chunk = this.#chunkOf(address) as Chunk;
      return new ChunkLease(chunk, address - chunk.address + HEADER_BYTES, length);
    }
    const start = this.#allocate(length);
    if (start < 0) return undefined;
    const target = this.#current as Chunk;
    let at = start;
    for (let i = this.#foundCount - 1; i >= 0; i--) {
      const address = this.#found[i] as number;
      const chunk = this.#chunkOf(address);
      // The allocation has reused the chunk of this entry.
      if (chunk === undefined) return undefined;
      const from = address - chunk.address;
      const size = (chunk.cells[from / CELL_BYTES + SIZE] as number) | 0;
      target.bytes.set(new Uint8Array(chunk.buffer, from + HEADER_BYTES, size), at);
      at += size;
    }
    return new ChunkLease(target, start, length);
  }

  /** Undefined if the chunk has been reused. */
  #chunkOf(address: number): Chunk | undefined {
    if (address === NO_ENTRY) return undefined;
    const turn = Math.floor(address / CHUNK_BYTES);
    const chunk = this.#chunks[turn % CHUNKS];
    return chunk?.address === turn * CHUNK_BYTES ? chunk : undefined;
  }

  /** Returns a position in the current chunk, or -1 if no chunk or address is free. */
  #allocate(length: number): number {
    const isFull = this.#current === undefined || this.#usedBytes + length > CHUNK_BYTES;
    if (isFull && !this.#nextChunk()) return -1;
    const start = this.#usedBytes;
    this.#usedBytes += Math.ceil(length / CELL_BYTES) * CELL_BYTES;
    return start;
  }

  #nextChunk(): boolean {
    const end = Math.min(this.#turns + CHUNKS, TURNS_MAX);
    for (let turn = this.#turns; turn < end; turn++) {
      const chunk = (this.#chunks[turn % CHUNKS] ??= new Chunk());
      if (chunk.leases > 0) continue;
      chunk.address = turn * CHUNK_BYTES;
      this.#current = chunk;
      this.#usedBytes = 0;
      this.#turns = turn + 1;
      return true;
    }
    return false;
  }
}
