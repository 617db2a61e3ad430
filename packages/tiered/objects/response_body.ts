// Reads a large HTTP response without leaving garbage. Node allocates a buffer for each read from
// the socket, and its parser copies the body into another. Unless both are freed at once, V8 runs a
// full collection about every 13 MB, which more than doubles the CPU time of a download.

import type { Readable } from "node:stream";
import { finished } from "node:stream/promises";

const TLS_RECORD_BYTES = 16 * 1024;

/**
 * The `onread` option of TLS sockets, which gives each read its own buffer. By default, the reads
 * of all sockets share slabs, which none of them may free.
 */
export const UNSHARED_READS = {
  buffer: new Uint8Array(TLS_RECORD_BYTES),
  callback(this: Readable, length: number, bytes: Uint8Array): boolean {
    const own = Buffer.allocUnsafeSlow(length);
    own.set(bytes.subarray(0, length));
    return this.push(own);
  },
};

/** The bytes are valid only during the call of `take`. If it throws, the response is destroyed. */
export async function readBody(
  body: Readable & { readonly socket?: Readable | null },
  take: (bytes: Uint8Array) => void,
): Promise<void> {
  const { socket } = body;
  // The parser's listener runs first. That no longer holds once another request has the socket.
  socket?.on("data", free);
  body.on("data", (bytes: Uint8Array) => {
    try {
      if (!body.destroyed) take(bytes);
      free(bytes);
    } catch (error) {
      body.destroy(error as Error);
    }
  });
  await finished(body).finally(() => socket?.off("data", free));
}

/** A view of only a part of its buffer may share that with other reads. */
function free({ buffer, length }: Uint8Array): void {
  if (length > 0 && length === buffer.byteLength) (buffer as ArrayBuffer).transfer(0);
}
