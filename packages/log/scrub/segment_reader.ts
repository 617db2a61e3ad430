// Reads the batches of a segment whose bytes may be damaged. Unlike `segments/scan.ts` it can
// resume at any position, and it bypasses the page cache where the driver of the files can.

import type { Files } from "@odradek/base";
import { type Batch, batchBytes, batchOf, HEAD_BYTES } from "@odradek/protocol/records/batch";
import { Malformed } from "@odradek/protocol/wire/malformed";

export interface SegmentReaderOptions {
  readonly path: string;
  readonly sizeBytes: number;
  /** A larger length counts as damage, so that a flipped bit cannot cause a huge allocation. */
  readonly batchBytesMax: number;
  /** Called after each read with its size. The reader waits for the returned promise. */
  readonly throttle: (bytes: number) => Promise<void> | undefined;
}

const CHUNK_BYTES = 1024 * 1024;

/** Returns bytes of a file from the storage device; fewer at the end of the file. */
export async function readStored(
  files: Files,
  path: string,
  { position, length }: { readonly position: number; readonly length: number },
): Promise<Uint8Array> {
  const direct = await files.readUncached?.(path, position, length);
  if (direct !== undefined) return direct;
  const file = await files.open(path);
  try {
    return await file.read(position, length);
  } finally {
    await file.close();
  }
}

export class SegmentReader {
  readonly #files: Files;
  readonly #options: SegmentReaderOptions;
  #chunk: Uint8Array = new Uint8Array(0);
  #chunkPosition = 0;

  constructor(files: Files, options: SegmentReaderOptions) {
    this.#files = files;
    this.#options = options;
  }

  /** Returns the size that the header at a position states, or 0 if no batch can have it. */
  async statedBytes(position: number): Promise<number> {
    const { sizeBytes, batchBytesMax } = this.#options;
    const stated = batchBytes(await this.#bytes(position, HEAD_BYTES));
    return stated > Math.min(batchBytesMax, sizeBytes - position) ? 0 : stated;
  }

  /** Returns the batch at a position if it is complete and its CRC is valid. */
  async validBatch(position: number): Promise<Batch | undefined> {
    const stated = await this.statedBytes(position);
    const bytes = await this.#bytes(position, stated);
    if (stated === 0 || bytes.length < stated) return undefined;
    const batch = batchOf(bytes);
    try {
      return batch.isCrcValid() && batch.isFrom(0) ? batch : undefined;
    } catch (error) {
      if (error instanceof Malformed) return undefined;
      throw error;
    }
  }

  async #bytes(position: number, length: number): Promise<Uint8Array> {
    const { path, sizeBytes, throttle } = this.#options;
    const end = Math.min(sizeBytes, position + length);
    if (position < this.#chunkPosition || end > this.#chunkPosition + this.#chunk.length) {
      const wanted = Math.min(sizeBytes - position, Math.max(length, CHUNK_BYTES));
      this.#chunk = await readStored(this.#files, path, { position, length: wanted });
      this.#chunkPosition = position;
      await throttle(wanted);
    }
    return this.#chunk.subarray(position - this.#chunkPosition, end - this.#chunkPosition);
  }
}
