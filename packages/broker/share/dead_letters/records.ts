// Builds a batch of dead letters with Kafka's headers (KIP-1191).

import { BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { buildBatch, type RecordDraft } from "@odradek/protocol/records/builder";
import { encodeText } from "@odradek/protocol/wire/writer";
import type { DeadLetterRange } from "../dead_letters.ts";
import type { SourceRecord } from "./sources.ts";

export interface PendingLetter {
  readonly range: DeadLetterRange;
  readonly offset: number;
}

export interface LetterBatchOptions {
  /** The name of the source topic. */
  readonly topic: string;
  /** The source record of each letter; undefined: keys and values are not copied. */
  readonly sources: readonly SourceRecord[] | undefined;
  readonly bytesMax: number;
  /** Wall clock, ms. */
  readonly timestamp: number;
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
const HEADER_OVERHEAD_BYTES = 4;

export function letterBatch(
  letters: readonly PendingLetter[],
  { topic, sources, bytesMax, timestamp }: LetterBatchOptions,
): LetterBatch {
  const records: RecordDraft[] = [];
  const incomplete: { offset: number; why: string }[] = [];
  let sizeBytes = BATCH_HEADER_BYTES;
  for (const [i, letter] of letters.slice(0, sources?.length).entries()) {
    const headers = headersOf(letter, topic);
    let source = sources?.[i];
    // A record that can never fit would block the share partition permanently.
    const alone = typeof source === "object" ? sizeOf({ ...source, headers }) : 0;
    if (alone > 0 && BATCH_HEADER_BYTES + alone > bytesMax) source = "too large";
    const record = typeof source === "object" ? { ...source, headers } : { headers };
    sizeBytes += sizeOf(record);
    if (sizeBytes > bytesMax && i > 0) break;
    records.push(record);
    if (typeof source === "string") incomplete.push({ offset: letter.offset, why: source });
  }
  return { bytes: buildBatch(records, { timestamp }), count: records.length, incomplete };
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
    (sum, header) => sum + HEADER_OVERHEAD_BYTES + header.key.length + (header.value?.length ?? 0),
    RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0),
  );
}
