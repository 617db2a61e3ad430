// The metadata log as a fold: batches of records in, versions of the image out. Records between
// BeginTransaction and EndTransaction (KIP-868) take effect together or not at all.

import type { MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { applyRecord } from "./apply.ts";
import { applyPartitions, type OfPartition } from "./apply/topics.ts";
import { contradiction } from "./apply/contradiction.ts";
import { type ClusterImage, EMPTY_IMAGE } from "./image.ts";
import { Edit } from "./persistent_map.ts";

export interface MetadataBatch {
  /** The offset after its last record. */
  readonly endOffset: number;
  readonly epoch: number;
  readonly records: readonly MetadataRecord[];
  /** Set by a control batch that changes it. */
  readonly kraftVersion?: number | undefined;
}

/** The immutable state of the metadata state machine. */
export interface MetadataState {
  /** The image without the records of an open transaction. */
  readonly image: ClusterImage;
  /** The image with the records of the open transaction; undefined: none is open. */
  readonly unfinished: ClusterImage | undefined;
}

export const EMPTY_STATE: MetadataState = { image: EMPTY_IMAGE, unfinished: undefined };

/** The state after a batch. Throws Fault "corrupt" if a record contradicts those before it. */
export function applyBatch(state: MetadataState, batch: MetadataBatch): MetadataState {
  const { image, unfinished } = applyRecords(state, batch.records);
  const { endOffset, epoch, kraftVersion = image.kraftVersion } = batch;
  return { image: { ...image, endOffset, epoch, kraftVersion }, unfinished };
}

/** Like `applyBatch`, but the state keeps its offset. The records are applied as one edit. */
export function applyRecords(
  before: MetadataState,
  records: readonly MetadataRecord[],
): MetadataState {
  let state = before;
  let edit = new Edit();
  for (let at = 0; at < records.length;) {
    const first = records[at] as MetadataRecord;
    const run = partitionsFrom(records, at);
    at += Math.max(1, run.length);
    // An abort returns to the image at the start of the transaction, so that must not change.
    if (first.type === "BeginTransactionRecord") edit = new Edit();
    state = run.length === 0
      ? applyInTransaction(state, first, edit)
      : withPartitions(state, run, edit);
  }
  return state;
}

function withPartitions(
  { image, unfinished }: MetadataState,
  run: readonly OfPartition[],
  edit: Edit,
): MetadataState {
  if (unfinished === undefined) return { image: applyPartitions(image, run, edit), unfinished };
  return { image, unfinished: applyPartitions(unfinished, run, edit) };
}

/** The consecutive partition records from an index on. */
function partitionsFrom(records: readonly MetadataRecord[], from: number): readonly OfPartition[] {
  const run: OfPartition[] = [];
  for (let at = from; at < records.length; at++) {
    const record = records[at] as MetadataRecord;
    if (record.type !== "PartitionRecord" && record.type !== "PartitionChangeRecord") break;
    run.push(record);
  }
  return run;
}

function applyInTransaction(
  { image, unfinished }: MetadataState,
  record: MetadataRecord,
  edit: Edit,
): MetadataState {
  switch (record.type) {
    case "BeginTransactionRecord":
      if (unfinished !== undefined) {
        throw contradiction("A metadata transaction begins inside another");
      }
      return { image, unfinished: image };
    case "EndTransactionRecord":
      if (unfinished === undefined) throw contradiction("No metadata transaction is open to end");
      return { image: unfinished, unfinished: undefined };
    case "AbortTransactionRecord":
      if (unfinished === undefined) throw contradiction("No metadata transaction is open to abort");
      return { image, unfinished: undefined };
    default:
      if (unfinished === undefined) return { image: applyRecord(image, record, edit), unfinished };
      return { image, unfinished: applyRecord(unfinished, record, edit) };
  }
}
