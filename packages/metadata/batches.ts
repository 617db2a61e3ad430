// Decodes the batches of the metadata log, for brokers and controllers.

import type { Steps } from "@odradek/base/steps";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import { decodeControlRecord } from "@odradek/protocol/schemas/control/mod";
import { decodeMetadataRecord, type MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { applyBatch, applyRecords, type MetadataBatch, type MetadataState } from "./fold.ts";

/** Records that are applied as one edit, which copies the partition list of each topic once. */
export const RECORDS_PER_EDIT = 256;
const DECODED_PER_STEP = 4;

/**
 * Decodes a batch. A control batch has no records here, since those belong to the quorum. Throws
 * Malformed if a record cannot be read.
 */
export function metadataBatch(batch: Batch): MetadataBatch {
  const { nextOffset: endOffset, leaderEpoch: epoch } = batch;
  if (batch.isControl) {
    const kraftVersion = kraftVersionIn(batch);
    const change = kraftVersion === undefined ? {} : { kraftVersion };
    return { endOffset, epoch, records: [], ...change };
  }
  return { endOffset, epoch, records: Array.from(readRecords(batch), decodeValue) };
}

/** Decodes and applies a batch of any size. Throws as `metadataBatch` and `applyBatch`. */
export function* applyBatchInSteps(before: MetadataState, batch: Batch): Steps<MetadataState> {
  yield;
  if (batch.isControl) return applyBatch(before, metadataBatch(batch));
  let state = before;
  let records: MetadataRecord[] = [];
  for (const record of readRecords(batch)) {
    if (records.push(decodeValue(record)) % DECODED_PER_STEP === 0) yield;
    if (records.length < RECORDS_PER_EDIT) continue;
    state = applyRecords(state, records);
    records = [];
  }
  return applyBatch(state, { endOffset: batch.nextOffset, epoch: batch.leaderEpoch, records });
}

function decodeValue(record: { value: Uint8Array | null; offset: number }): MetadataRecord {
  if (record.value !== null) return decodeMetadataRecord(record.value);
  throw new Malformed(`Cannot read metadata record at ${record.offset}: no value`);
}

/** The type of a batch's first record; undefined: a control batch. Throws Malformed. */
export function metadataBatchType(batch: Batch): MetadataRecord["type"] | undefined {
  if (batch.isControl) return undefined;
  for (const { value } of readRecords(batch)) {
    return value === null ? undefined : decodeMetadataRecord(value).type;
  }
  return undefined;
}

/** The `kraft.version` that a control batch sets; undefined: it sets none. */
function kraftVersionIn(batch: Batch): number | undefined {
  for (const { key, value } of readRecords(batch)) {
    if (key === null) throw new Malformed("Cannot read control record: no key");
    const record = decodeControlRecord({ key, value });
    if (record.type === "KRAFT_VERSION") return record.kRaftVersion;
  }
  return undefined;
}

/** Decodes all batches in bytes of the log. Throws as `metadataBatch`. */
export function* metadataBatches(bytes: Uint8Array): Generator<MetadataBatch> {
  for (const batch of readBatches(bytes)) yield metadataBatch(batch);
}
