// A client's batch as it will be stored: timestamps by the topic's rules, and if the topic names a
// codec, in that one, whatever the producer used.

import type { TopicCompression, TopicConfig } from "@odradek/metadata/configs/mod";
import { Batch, BATCH_HEADER_BYTES, writeHeader } from "@odradek/protocol/records/batch";
import { CODECS, compressTransiently } from "@odradek/protocol/records/compression";
import { decoderMemory } from "@odradek/protocol/records/decoding/decoder_memory";
import { strictPieces } from "@odradek/protocol/records/decoding/strict";
import { headsOf, readLargeBatch, type SomeRecords } from "@odradek/protocol/records/large_batch";
import { recordBytes } from "@odradek/protocol/records/record";
import { encoderBytes, Packer } from "@odradek/protocol/records/unpacking";
import { Refusal } from "@odradek/protocol/refusal";
import { checkConversionFits, DecodedBuffers } from "./conversion_memory.ts";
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
  /** As `ConversionMemory.bytesMax`. Default: unlimited. */
  readonly memoryBytesMax?: number | undefined;
}

/** The decoded pieces that are in use, or that the decoder has prepared. */
const PIECES_BYTES = 3 * 1024 * 1024;

/** The memory to reserve for `largeAsStored`. */
export function conversionBytes(batch: Batch, config: TopicConfig): number {
  const { blockBytes, windowBytes } = decoderMemory(batch.codec, batch.payload);
  const decoding = blockBytes + windowBytes + PIECES_BYTES;
  const { codec, level } = codecFor(batch, config.compression);
  if (codec === batch.codec) return decoding;
  return decoding + encoderBytes(codec, level) + config.messageBytesMax;
}

/** Like `asStored`, for a batch for which that has returned undefined. */
export async function largeAsStored(
  batch: Batch,
  config: TopicConfig,
  terms: LargeTerms,
): Promise<Batch> {
  const { now } = terms;
  const checks = new RecordChecks(batch, config, now);
  const { codec, level } = codecFor(batch, config.compression);
  const packing = { ...level, bytesMax: config.messageBytesMax - BATCH_HEADER_BYTES };
  using packer = codec === batch.codec ? undefined : new Packer(codec, packing);
  const bodyBytesMax = batch.codec > 0 ? config.decompressedBytesMax : Infinity;
  try {
    using decoding = new Decoding(batch, terms, packer);
    for await (const some of readLargeBatch(batch, bodyBytesMax, () => decoding.pieces())) {
      if (packer !== undefined) await pack(packer, some);
      else if (!(some instanceof Uint8Array)) await some.finish();
      for (const head of headsOf(some)) checks.see(head);
    }
  } catch (error) {
    throw recordsRefused(error);
  }
  const maxTimestamp = checks.finish();
  const timestamp = config.timestampType === "CreateTime" ? maxTimestamp : now;
  if (checks.areConsecutive) {
    const stored = packer === undefined ? batch : withPayload(batch, codec, await packer.finish());
    return finished(stored, config, timestamp);
  }
  packer?.[Symbol.dispose]();
  using output = new Packer(codec, packing);
  using decoding = new Decoding(batch, terms, output);
  const records = readLargeBatch(batch, Infinity, () => decoding.pieces());
  for await (const piece of renumbered(records)) await output.write(piece);
  return finished(withPayload(batch, codec, await output.finish()), config, timestamp);
}

/** One pass over a batch's records, within the limit on its memory. */
class Decoding extends DecodedBuffers {
  readonly #batch: Batch;
  readonly #terms: LargeTerms;
  readonly #packer: Packer | undefined;

  constructor(batch: Batch, terms: LargeTerms, packer: Packer | undefined) {
    super(batch.payload);
    this.#batch = batch;
    this.#terms = terms;
    this.#packer = packer;
  }

  async *pieces(): AsyncGenerator<Uint8Array> {
    const { codec, payload } = this.#batch;
    const { pause, memoryBytesMax = Infinity } = this.#terms;
    const { blockBytes, windowBytes } = decoderMemory(codec, payload);
    checkConversionFits(blockBytes, memoryBytesMax);
    for await (const piece of strictPieces(codec, payload)) {
      this.add(piece);
      const outputBytes = this.#packer?.isTooLarge === false ? this.#packer.sizeBytes : 0;
      const decoderBytes = blockBytes + Math.min(windowBytes, this.sizeBytes);
      checkConversionFits(Math.max(decoderBytes, outputBytes), memoryBytesMax);
      yield piece;
      await pause();
    }
    this.isComplete = true;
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
