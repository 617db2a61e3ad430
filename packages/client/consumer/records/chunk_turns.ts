// Lets partitions take turns in a loop over batches, so that a slow loop does not spend a whole
// fetch on one partition while records of others wait.

import type { Chunk } from "../chunk.ts";
import type { Fetcher } from "../fetcher.ts";
import { limitedRecords } from "./limited_records.ts";
import type { RawRecords } from "./raw_records.ts";

/** A fast loop finishes a chunk within one turn, so it never holds several. */
const TURN_MS = 50;

/** A chunk that is partly consumed. */
export interface OpenChunk {
  readonly chunk: Chunk;
  readonly batches: AsyncIterator<RawRecords, void>;
}

export class ChunkTurns {
  readonly #fetcher: Fetcher;
  readonly #maxRecords: number;
  /** The first one has the turn. */
  readonly #open: OpenChunk[] = [];
  /** Monotonic ms; undefined: the turn has not started. */
  #turnEndMs: number | undefined;

  constructor(fetcher: Fetcher, maxRecords: number) {
    this.#fetcher = fetcher;
    this.#maxRecords = maxRecords;
  }

  /** Queues a chunk. The fetcher withholds the partition's next chunk until `finish`. */
  add(chunk: Chunk): void {
    this.#fetcher.hold(chunk);
    this.#open.push({ chunk, batches: batchesOf(chunk, this.#maxRecords) });
  }

  /** The chunk that has the turn; undefined if none is open. Throws like `Fetcher.take`. */
  current(nowMs: number): OpenChunk | undefined {
    if (this.#open.length === 0) return undefined;
    if (this.#turnEndMs !== undefined && nowMs >= this.#turnEndMs) {
      const fetcher = this.#fetcher;
      for (let chunk = fetcher.take(); chunk !== undefined; chunk = fetcher.take()) this.add(chunk);
      fetcher.prefetch();
      this.#open.push(this.#open.shift() as OpenChunk);
      this.#turnEndMs = undefined;
    }
    this.#turnEndMs ??= nowMs + TURN_MS;
    return this.#open[0];
  }

  /** Removes the current chunk. */
  finish(): void {
    const { chunk } = this.#open.shift() as OpenChunk;
    if (!this.#fetcher.isStale(chunk)) this.#fetcher.letGo(chunk);
    // Otherwise the next chunk inherits the turn, so that small chunks cannot extend it.
    if (this.#open.length === 0) this.#turnEndMs = undefined;
  }
}

async function* batchesOf(chunk: Chunk, maxRecords: number): AsyncGenerator<RawRecords, void> {
  for await (const records of chunk.records()) {
    for (const limited of limitedRecords(records, maxRecords)) yield limited;
  }
}
