// A client's batch as it will be stored: timestamps by the topic's rules, and if the topic names a
// codec, in that one, whatever the producer used.

import type { TopicCompression, TopicConfig } from "@odradek/metadata/configs/mod";
import { Batch, BATCH_HEADER_BYTES, writeHeader } from "@odradek/protocol/records/batch";
import { CODECS, compressTransiently } from "@odradek/protocol/records/compression";
import { strictPieces } from "@odradek/protocol/records/decoding/strict";
import { headsOf, readLargeBatch, type SomeRecords } from "@odradek/protocol/records/large_batch";
import { recordBytes } from "@odradek/protocol/records/record";
import { Packer } from "@odradek/protocol/records/unpacking";
import { Refusal } from "@odradek/protocol/refusal";
import { RecordChecks } from "./record_checks.ts";
import { renumbered } from "./renumber.ts";
import {
  checkBatch,
  checkFromClient,
  checkRecords,
  checkSize,
  recordsRefused,
} from "./validate.ts";

/**
 * The batch to append, apart from its offset and epoch. Undefined if it needs `largeAsStored`: see
 * `checkRecords`. Throws Refusal for an invalid batch.
 */
export function asStored(batch: Batch, config: TopicConfig, now: number): Batch | undefined {
  checkBatch(batch, config);
  checkFromClient(batch);
  const found = checkRecords(batch, config, now);
  if (found === undefined) return undefined;
  const stored = recompress(batch, config.compression, found.records);
  if (stored !== batch) checkSize(stored, config);
  return finished(stored, config, config.timestampType === "CreateTime" ? found.maxTimestamp : now);
}

export interface LargeTerms {
  /** Wall clock ms. */
  readonly now: number;
  /** Yields to other requests; rejects if the produce request was cancelled. */
  readonly pause: () => Promise<void>;
}

/** As `asStored`, of a batch that it has begun with. */
export async function largeAsStored(
  batch: Batch,
  config: TopicConfig,
  { now, pause }: LargeTerms,
): Promise<Batch> {
  const checks = new RecordChecks(batch, config, now);
  const { codec, level } = codecFor(batch, config.compression);
  const bytesMax = config.messageBytesMax - BATCH_HEADER_BYTES;
  const packer = codec === batch.codec ? undefined : new Packer(codec, { ...level, bytesMax });
  const decompress = (): AsyncIterable<Uint8Array> => pacedPieces(batch, pause);
  const bodyBytesMax = batch.codec > 0 ? config.decompressedBytesMax : Infinity;
  try {
    for await (const some of readLargeBatch(batch, bodyBytesMax, decompress)) {
      if (packer !== undefined) await pack(packer, some);
      else if (!(some instanceof Uint8Array)) await some.finish();
      for (const head of headsOf(some)) checks.see(head);
    }
  } catch (error) {
    throw recordsRefused(error);
  }
  const maxTimestamp = checks.finish();
  let stored = packer === undefined ? batch : withPayload(batch, codec, await packer.finish());
  if (!checks.areConsecutive) {
    const output = new Packer(codec, { ...level, bytesMax });
    const records = readLargeBatch(batch, Infinity, decompress);
    for await (const piece of renumbered(records)) await output.write(piece);
    stored = withPayload(batch, codec, await output.finish());
  }
  return finished(stored, config, config.timestampType === "CreateTime" ? maxTimestamp : now);
}

async function* pacedPieces(batch: Batch, pause: LargeTerms["pause"]): AsyncGenerator<Uint8Array> {
  for await (const piece of strictPieces(batch.codec, batch.payload)) {
    yield piece;
    await pause();
  }
}

async function pack(packer: Packer, some: SomeRecords): Promise<void> {
  if (some instanceof Uint8Array) return await packer.write(some);
  for await (const part of some.parts()) await packer.write(part);
}

/** With its timestamp. */
function finished(stored: Batch, config: TopicConfig, timestamp: number): Batch {
  const { timestampType: type, segmentBytes } = config;
  if (stored.timestampType !== type || stored.maxTimestamp !== timestamp) {
    stored.setMaxTimestamp(type, timestamp);
    stored.updateCrc();
  }
  if (stored.bytes.length > segmentBytes) {
    throw new Refusal(
      "RECORD_LIST_TOO_LARGE",
      `${stored.bytes.length} bytes do not fit into a segment of ${segmentBytes}`,
    );
  }
  return stored;
}

/** The same batch if its codec is the topic's already, or the topic leaves it to the producer. */
export function recompress(
  batch: Batch,
  compression: TopicCompression,
  records?: Uint8Array,
): Batch {
  const { codec, level } = codecFor(batch, compression);
  if (codec === batch.codec) return batch;
  const payload = compressTransiently(codec, records ?? recordBytes(batch), level);
  return withPayload(batch, codec, payload);
}

export function codecFor(
  batch: Pick<Batch, "codec">,
  { type, gzipLevel, zstdLevel }: TopicCompression,
): { readonly codec: number; readonly level: { readonly level?: number } } {
  if (type === "producer") return { codec: batch.codec, level: {} };
  const codec = type === "uncompressed" ? 0 : CODECS.indexOf(type);
  // Below 0 zstd has levels as well.
  if (type === "zstd") return { codec, level: { level: zstdLevel } };
  return { codec, level: type === "gzip" && gzipLevel >= 0 ? { level: gzipLevel } : {} };
}

/** `payload` undefined: it would be larger than the topic takes. */
export function withPayload(batch: Batch, codec: number, payload: Uint8Array | undefined): Batch {
  if (payload === undefined) {
    const why =
      "larger than the topic's max.message.bytes after conversion to its compression.type";
    throw new Refusal("MESSAGE_TOO_LARGE", `The batch would be ${why}`);
  }
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + payload.length);
  bytes.set(payload, BATCH_HEADER_BYTES);
  writeHeader(bytes, {
    baseOffset: batch.baseOffset,
    leaderEpoch: batch.leaderEpoch,
    codec,
    timestampType: batch.timestampType,
    isTransactional: batch.isTransactional,
    isControl: batch.isControl,
    baseTimestamp: batch.baseTimestamp,
    maxTimestamp: batch.maxTimestamp,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    lastOffsetDelta: batch.lastOffsetDelta,
    recordCount: batch.recordCount,
  });
  return new Batch(bytes);
}
