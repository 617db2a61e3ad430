// Builds a batch of dead letters with Kafka's headers (KIP-1191).

import type { Clock } from "@odradek/base";
import { Batch, BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { buildBatch, type RecordDraft } from "@odradek/protocol/records/builder";
import { Packer } from "@odradek/protocol/records/unpacking";
import { encodeText } from "@odradek/protocol/wire/writer";
import { codecFor, withPayload } from "../../../replica/batches/recompress.ts";
import type { DeadLetterRange } from "../dead_letters.ts";
import type { DeadLetterDestination } from "./destination.ts";
import type { SourceContent, SourceRecord } from "./sources.ts";

export interface PendingLetter {
  readonly range: DeadLetterRange;
  readonly offset: number;
}

export interface LetterBatchOptions {
  /** The name of the source topic. */
  readonly topic: string;
  /** The source record of each letter; undefined: keys and values are not copied. */
  readonly sources: readonly SourceRecord[] | undefined;
  readonly destination: DeadLetterDestination;
  readonly clock: Clock;
}

export interface LetterBatch {
  readonly bytes: Uint8Array;
  /** The batch has this many of the first letters, and at least one. */
  readonly count: number;
  /** The letters that should have had a key and value. */
  readonly incomplete: readonly { readonly offset: number; readonly why: string }[];
}

/** Applications match these strings, so they are Kafka's. */
const MESSAGES: Readonly<Record<DeadLetterRange["cause"], string>> = {
  rejected: "Offset rejected by client.",
  deliveryLimit: "Offset delivery count exceeded the threshold.",
};

/** Upper limits of the lengths, deltas and attributes in a record, and in one of its headers. */
const RECORD_OVERHEAD_BYTES = 24;
const HEADER_OVERHEAD_BYTES = 6;
/** Compression can enlarge records: snappy by up to a sixth, and any codec by its framing. */
const GROWTH_MAX = 7 / 6;
const FRAMING_BYTES_MAX = 64;
/** Bytes that are compressed in one turn of the event loop. */
const PIECE_BYTES = 256 * 1024;

/** A letter that fits only when compressed gets a batch of its own. */
export async function letterBatch(
  letters: readonly PendingLetter[],
  options: LetterBatchOptions,
): Promise<LetterBatch> {
  const { topic, sources, destination, clock } = options;
  const bytesMax = uncompressedBytesMax(destination);
  const records: RecordDraft[] = [];
  const incomplete: { offset: number; why: string }[] = [];
  let sizeBytes = BATCH_HEADER_BYTES;
  for (const [i, letter] of letters.slice(0, sources?.length).entries()) {
    const headers = headersOf(letter, topic);
    let source = sources?.[i];
    if (typeof source === "object")
      source = { ...source, headers: [...source.headers, ...headers] };
    if (typeof source === "object" && sizeBytes + sizeOf(source) > bytesMax) {
      if (i > 0) break;
      const bytes = await compressedBatch(source, options);
      if (bytes !== undefined) return { bytes, count: 1, incomplete };
      // A record that can never fit would block the share partition permanently.
      source = "too large";
    }
    const record = typeof source === "object" ? source : { headers };
    sizeBytes += sizeOf(record);
    if (sizeBytes > bytesMax && i > 0) break;
    records.push(record);
    if (typeof source === "string") incomplete.push({ offset: letter.offset, why: source });
  }
  const bytes = buildBatch(records, { timestamp: clock.now() });
  return { bytes, count: records.length, incomplete };
}

/** The size up to which a batch still fits after the leader has applied the topic's codec. */
function uncompressedBytesMax({ bytesMax, compression }: DeadLetterDestination): number {
  const isConverted = codecFor({ codec: 0 }, compression).codec !== 0;
  return isConverted ? (bytesMax - FRAMING_BYTES_MAX) / GROWTH_MAX : bytesMax;
}

/** Uses the topic's codec, or else the source's. Undefined: the record does not fit. */
async function compressedBatch(
  record: SourceContent,
  { destination, clock }: LetterBatchOptions,
): Promise<Uint8Array | undefined> {
  const { codec, level } = codecFor(record, destination.compression);
  if (codec === 0 || sizeOf(record) > destination.decompressedBytesMax) return undefined;
  const batch = new Batch(buildBatch([record], { timestamp: clock.now() }));
  const bytesMax = destination.bytesMax - BATCH_HEADER_BYTES;
  using packer = new Packer(codec, { ...level, bytesMax });
  for (let at = 0; at < batch.payload.length && !packer.isTooLarge; at += PIECE_BYTES) {
    await packer.write(batch.payload.subarray(at, at + PIECE_BYTES));
    await new Promise<void>((resolve) => clock.soon(resolve));
  }
  const payload = await packer.finish();
  return payload && withPayload(batch, codec, payload).bytes;
}

function headersOf({ range, offset }: PendingLetter, topic: string): RecordDraft["headers"] & {} {
  const fields = {
    topic,
    partition: range.partition,
    offset,
    group: range.groupId,
    "delivery.count": range.deliveryCount,
    message: MESSAGES[range.cause],
  };
  return Object.entries(fields).map(([name, value]) => ({
    key: `__dlq.errors.${name}`,
    value: encodeText(String(value)),
  }));
}

function sizeOf({ key, value, headers = [] }: RecordDraft): number {
  return headers.reduce(
    (sum, header) =>
      sum + HEADER_OVERHEAD_BYTES + Buffer.byteLength(header.key) + (header.value?.length ?? 0),
    RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0),
  );
}
