// What a log, or the answer of a fetch, consists of: record batches, and before them in logs that
// are older than Kafka 0.11 messages. Whoever reads them by `Batch` need not know which it is.

import { int32At } from "../wire/big_endian.ts";
import { Malformed } from "../wire/malformed.ts";
import { isMessageMagic, Message, MESSAGE_BYTES_MIN } from "./message.ts";
import {
  Batch,
  BATCH_HEADER_BYTES,
  LOG_OVERHEAD_BYTES,
  MAGIC,
  MAGIC_AT,
} from "./record_batch.ts";

export * from "./record_batch.ts";

/** The number of leading bytes that suffice to read the size of a batch of any format. */
export const HEAD_BYTES = MESSAGE_BYTES_MIN;

/** Wraps a batch of any format. `bytes` must hold at least the header; nothing else is checked. */
export function batchOf(bytes: Uint8Array): Batch {
  return isMessageMagic(bytes[MAGIC_AT]) ? new Message(bytes) : new Batch(bytes);
}

/** The declared size of the batch that begins with `head`; 0 if it is not a valid batch. */
export function batchBytes(head: Uint8Array): number {
  const magic = head[MAGIC_AT];
  const isMessage = isMessageMagic(magic);
  if (head.length < HEAD_BYTES || !(isMessage || magic === MAGIC)) return 0;
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength);
  const size = LOG_OVERHEAD_BYTES + view.getInt32(LOG_OVERHEAD_BYTES - 4);
  return size < (isMessage ? MESSAGE_BYTES_MIN : BATCH_HEADER_BYTES) ? 0 : size;
}

/**
 * Iterates over the complete batches in `bytes`. A truncated last batch ends the iteration, as is
 * normal in a Fetch response. Throws Malformed for an invalid length.
 */
export function* readBatches(bytes: Uint8Array): Generator<Batch> {
  let at = 0;
  for (let batch = batchAt(bytes, at); batch !== undefined; batch = batchAt(bytes, at)) {
    at += batch.bytes.length;
    yield batch;
  }
}

/** One step of `readBatches`. Returns undefined if no complete batch begins at the position. */
export function batchAt(bytes: Uint8Array, at: number): Batch | undefined {
  if (bytes.length - at < HEAD_BYTES) return undefined;
  const isMessage = isMessageMagic(bytes[at + MAGIC_AT]);
  const sizeMin = isMessage ? MESSAGE_BYTES_MIN : BATCH_HEADER_BYTES;
  if (bytes.length - at < sizeMin) return undefined;
  const size = LOG_OVERHEAD_BYTES + int32At(bytes, at + 8);
  if (size < sizeMin) {
    throw new Malformed(`Cannot read batch at byte ${at}: invalid length of ${size} bytes`);
  }
  if (size > bytes.length - at) return undefined;
  const whole = size === bytes.length ? bytes : bytes.subarray(at, at + size);
  return isMessage ? new Message(whole) : new Batch(whole);
}
