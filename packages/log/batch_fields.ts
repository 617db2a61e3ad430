// A batch as fields and as a line, in the words of Kafka's dumps.

import { addToSequence, type Batch, MAGIC } from "@odradek/protocol/records/batch";
import { codecName } from "@odradek/protocol/records/compression";

/** A number that may be absent shows in its own way. */
export type FieldValue =
  string | number | bigint | boolean | { readonly optional: number | undefined };
/** In the order in which they are shown. */
export type Fields = readonly (readonly [name: string, value: FieldValue])[];

export function batchFields(batch: Batch, position: number): Fields {
  return [
    ...(batch.magic < MAGIC ? [["offset", batch.lastOffset] as const] : recordBatchFields(batch)),
    ["position", position],
    [batch.timestampType, batch.maxTimestamp],
    ["size", batch.sizeBytes],
    ["magic", batch.magic],
    ["compresscodec", codecName(batch.codec) ?? batch.codec],
    ["crc", batch.crc],
    ["isvalid", batch.isCrcValid()],
  ];
}

/** What older formats do not have. */
function recordBatchFields(batch: Batch): Fields {
  const { baseSequence, deleteHorizonMs } = batch;
  return [
    ["baseOffset", batch.baseOffset],
    ["lastOffset", batch.lastOffset],
    ["count", batch.recordCount],
    ["baseSequence", baseSequence],
    ["lastSequence", sequenceAt(batch, batch.lastOffsetDelta)],
    ["producerId", batch.producerId],
    ["producerEpoch", batch.producerEpoch],
    ["partitionLeaderEpoch", batch.leaderEpoch],
    ["isTransactional", batch.isTransactional],
    ["isControl", batch.isControl],
    ["deleteHorizonMs", { optional: deleteHorizonMs }],
  ];
}

export function batchLine(batch: Batch, position: number): string {
  return lineOf(batchFields(batch, position));
}

export function lineOf(fields: Fields): string {
  return fields.map(([name, value]) => `${name}: ${textOf(value)}`).join(" ");
}

/** The sequence of the record at this offset in the batch; coordinators number theirs too. */
export function sequenceAt({ baseSequence }: Batch, offsetDelta: number): number {
  return baseSequence < 0 ? -1 : addToSequence(baseSequence, offsetDelta);
}

/** A number that may be absent as Java shows it. */
function textOf(value: FieldValue): string {
  if (typeof value !== "object") return `${value}`;
  return value.optional === undefined ? "OptionalLong.empty" : `OptionalLong[${value.optional}]`;
}
