// Transaction markers as the log sees them: control batches of one record whose key says commit or
// abort and whose value says which coordinator wrote it.

import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { readRecords } from "@odradek/protocol/records/record";
import { Reader } from "@odradek/protocol/wire/reader";

const ABORT = 0;
const COMMIT = 1;

/** Both begin with version 0. They are reused, since `buildBatch` copies them. */
const MARKER_KEY = Buffer.alloc(4);
const MARKER_VALUE = Buffer.alloc(6);

/** The end of a transaction, as its marker says. */
export interface TransactionEnd {
  readonly producerId: number;
  readonly epoch: number;
  readonly coordinatorEpoch: number;
  /** Of the marker. */
  readonly offset: number;
  readonly timestamp: number;
}

export interface Marker extends TransactionEnd {
  readonly isCommit: boolean;
}

/** A batch that ends a transaction, as its coordinator has every leader write it. */
export function buildMarker(marker: Omit<Marker, "offset">): Batch {
  const { producerId, epoch, coordinatorEpoch, timestamp, isCommit } = marker;
  MARKER_KEY.writeInt16BE(isCommit ? COMMIT : ABORT, 2);
  MARKER_VALUE.writeInt32BE(coordinatorEpoch, 2);
  const header = { producerId, producerEpoch: epoch, isTransactional: true, isControl: true };
  return new Batch(buildBatch([{ key: MARKER_KEY, value: MARKER_VALUE, timestamp }], header));
}

/** Undefined for data batches and for control batches that end no transaction. */
export function readMarker(batch: Batch): Marker | undefined {
  if (!batch.isControl || batch.producerId < 0) return undefined;
  const [record] = readRecords(batch);
  if (record === undefined || record.key === null || record.value === null) {
    return undefined;
  }
  const key = new Reader(record.key);
  key.int16();
  const type = key.int16();
  if (type !== ABORT && type !== COMMIT) return undefined;
  const value = new Reader(record.value);
  value.int16();
  return {
    producerId: batch.producerId,
    epoch: batch.producerEpoch,
    coordinatorEpoch: value.int32(),
    offset: record.offset,
    timestamp: record.timestamp,
    isCommit: type === COMMIT,
  };
}
