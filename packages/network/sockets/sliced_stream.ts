// A server's TCP stream that sends a large response in slices, one per event loop iteration. While
// the client keeps reading, the kernel accepts any amount in one call, so a response of several
// megabytes would block all other connections for 10 ms or more.

import net from "node:net";

export const SLICE_BYTES = 512 * 1024;
/** A response with one partition of the default fetch size is written at once. */
const UNSLICED_BYTES_MAX = 1280 * 1024;
/** Node's name for the encoding of bytes. */
const BUFFER = "buffer" as BufferEncoding;

type Done = (error?: Error | null) => void;

interface Chunk {
  readonly chunk: Uint8Array;
  readonly encoding: BufferEncoding;
}

export class SlicedStream extends net.Socket {
  #waitingBytes = 0;

  /** The bytes of the current write that are not handed to the kernel yet. Node omits them. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  override _write(chunk: Uint8Array, encoding: BufferEncoding, done: Done): void {
    if (chunk.length <= UNSLICED_BYTES_MAX) return super._write(chunk, encoding, done);
    this.#waitingBytes = chunk.length;
    this.#writeSlice([chunk], done);
  }

  override _writev(chunks: Chunk[], done: Done): void {
    let length = 0;
    for (const { chunk } of chunks) length += chunk.length;
    if (length <= UNSLICED_BYTES_MAX) return super._writev?.(chunks, done);
    this.#waitingBytes = length;
    this.#writeSlice(chunks.map(({ chunk }) => chunk).reverse(), done);
  }

  /** `rest`: the unsent buffers, last first. Their bytes may be mapped, and are not touched. */
  #writeSlice(rest: Uint8Array[], done: Done): void {
    const slice: Chunk[] = [];
    for (let free = SLICE_BYTES; free > 0 && rest.length > 0; ) {
      const buffer = rest.pop() as Uint8Array;
      if (buffer.length > free) rest.push(buffer.subarray(free));
      const chunk = buffer.subarray(0, free);
      slice.push({ chunk, encoding: BUFFER });
      free -= chunk.length;
      this.#waitingBytes -= chunk.length;
    }
    super._writev?.(Object.assign(slice, { allBuffers: true }), (error) => {
      if (error || rest.length === 0) done(error);
      else setImmediate(() => this.#writeSlice(rest, done));
    });
  }
}
