// Reads a large HTTP response without leaving garbage. Node allocates a buffer for each read from
// the socket, and its parser copies the body into another. Unless both are freed at once, V8 runs a
// full collection about every 13 MB, which more than doubles the CPU time of a download.

import type { Readable } from "node:stream";
import { finished } from "node:stream/promises";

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

function free({ buffer, length }: Uint8Array): void {
  if (length > 0 && length === buffer.byteLength) (buffer as ArrayBuffer).transfer(0);
}
