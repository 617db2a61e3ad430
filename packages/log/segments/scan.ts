// Reads a segment from disk batch by batch, with plain reads off the thread: for recovery, index
// rebuilds and dumps, which must look at bytes that nobody has vouched for.

import type { DataFile } from "@odradek/base";
import { type Batch, batchBytes, batchOf, HEAD_BYTES } from "@odradek/protocol/records/batch";

export interface ScannedBatch {
  readonly position: number;
  readonly batch: Batch;
}

const CHUNK_BYTES = 1024 * 1024;

/**
 * The batches that are whole, from `start` on, read by chunks. Ends before bytes that cannot be a
 * batch: a length below a header's or beyond the file's end, another magic. The CRC is for the
 * caller to check.
 */
export async function* scan(
  file: Pick<DataFile, "size" | "read">,
  start = 0,
  chunkBytes = CHUNK_BYTES,
): AsyncGenerator<ScannedBatch> {
  let chunk: Uint8Array = new Uint8Array(0);
  let chunkAt = start;
  let position = start;
  const { size } = file;
  const fill = async (length: number): Promise<Uint8Array> => {
    if (position + length > chunkAt + chunk.length) {
      chunk = await file.read(position, Math.max(length, chunkBytes));
      chunkAt = position;
    }
    return chunk.subarray(position - chunkAt, position - chunkAt + length);
  };
  while (size - position >= HEAD_BYTES) {
    const sizeBytes = batchBytes(await fill(HEAD_BYTES));
    if (sizeBytes === 0 || sizeBytes > size - position) return;
    const bytes = await fill(sizeBytes);
    if (bytes.length < sizeBytes) return;
    yield { position, batch: batchOf(bytes) };
    position += sizeBytes;
  }
}
