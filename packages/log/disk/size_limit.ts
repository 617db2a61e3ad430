// Reads files and streams up to a size limit. A regular file is checked before it is read. All
// input is also counted while it is read, since a file can grow, and those in /proc report size 0.

import type { Stats } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { Fault } from "@odradek/base";
import { excessText, sizeText } from "@odradek/base/texts/size_limits";

const CHUNK_BYTES = 64 * 1024;

/** Throws Fault for a file of more than `bytesMax`, and for a device, pipe or directory. */
export function checkSize(
  path: string,
  stats: Pick<Stats, "isFile" | "size">,
  bytesMax: number,
): void {
  if (!stats.isFile()) {
    throw new Fault("configuration", `Cannot read "${path}": it is not a regular file`);
  }
  if (stats.size <= bytesMax) return;
  throw new Fault("configuration", `Cannot read "${path}": ${excessText(stats.size, bytesMax)}`);
}

/**
 * The content of a file, pipe or device. Throws Fault "configuration" beyond `bytesMax`; errors of
 * the OS pass unchanged.
 */
export async function readFileUpTo(path: string, bytesMax: number): Promise<Uint8Array> {
  const handle = await open(path, "r");
  try {
    const stats = await handle.stat();
    if (stats.isFile()) checkSize(path, stats, bytesMax);
    const expectedBytes = stats.isFile() ? stats.size : 0;
    return await readStreamUpTo(chunksOf(handle, expectedBytes), path, bytesMax);
  } finally {
    await handle.close();
  }
}

/** The content of a stream. Throws Fault "configuration" as soon as it exceeds `bytesMax`. */
export async function readStreamUpTo(
  stream: AsyncIterable<Uint8Array>,
  name: string,
  bytesMax: number,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    bytes += chunk.length;
    if (bytes > bytesMax) {
      const problem = `it is larger than the limit of ${sizeText(bytesMax)}`;
      throw new Fault("configuration", `Cannot read "${name}": ${problem}`);
    }
    chunks.push(chunk);
  }
  const [first] = chunks;
  const { buffer, byteOffset } = first?.length === bytes ? first : Buffer.concat(chunks);
  // Not a Buffer, whose `slice` does not copy.
  return new Uint8Array(buffer, byteOffset, bytes);
}

/** Fills each chunk, so that the short reads of a pipe waste no memory. */
async function* chunksOf(handle: FileHandle, expectedBytes: number): AsyncGenerator<Uint8Array> {
  // The extra byte lets the first chunk of a regular file see the end of the file.
  for (let size = expectedBytes === 0 ? CHUNK_BYTES : expectedBytes + 1; ; size = CHUNK_BYTES) {
    const chunk = new Uint8Array(size);
    for (let filled = 0; filled < size;) {
      const { bytesRead } = await handle.read(chunk, filled, size - filled, null);
      if (bytesRead === 0) return yield chunk.subarray(0, filled);
      filled += bytesRead;
    }
    yield chunk;
  }
}
