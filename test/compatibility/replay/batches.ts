// Builds the record batches of a scenario, including invalid ones, and describes fetched batches.

import { hash } from "node:crypto";
import { CODECS, type LogRecord, readBatches, readRecords } from "@odradek/protocol";
import { compress } from "@odradek/protocol/records/compression";
import type { Json, JsonObject } from "@odradek/protocol/schema/json";
import { crc32c } from "@odradek/protocol/wire/crc32c";
import { Writer } from "@odradek/protocol/wire/writer";

const FLAGS = { logAppendTime: 8, transactional: 16, control: 32 };
/** The leader epoch, the magic byte and the checksum. */
const UNCHECKED_BYTES = 9;

export function encodeBatches(json: Json, now: number): Buffer {
  if (typeof json === "string") return Buffer.from(json, "base64");
  const fields = (Array.isArray(json) ? { records: json } : json) as JsonObject;
  const { hex, batches, records: given = [], compression = 0, timestamp = now, cut = 0 } = fields;
  if (hex !== undefined) return Buffer.from(`${hex}`, "hex");
  if (Array.isArray(batches)) return Buffer.concat(batches.map((one) => encodeBatches(one, now)));
  const records = (given as Json[]).map(
    (value) => (value instanceof Object ? value : { value }) as JsonObject,
  );
  const times = records.map((record) => Number(record["timestamp"] ?? timestamp));
  const [first = now] = times;
  const body = Buffer.concat(
    records.map((one, i) => encodeRecord(one, i, (times[i] ?? 0) - first)),
  );
  // A number sets the codec bits without compressing.
  const codec = (CODECS as readonly Json[]).indexOf(compression);
  const attributes = Object.entries(FLAGS).reduce(
    (bits, [name, bit]) => (fields[name] ? bits | bit : bits),
    Number(fields["attributes"] ?? 0) | (codec < 0 ? Number(compression) : codec),
  );
  const field = (name: string, size: number, fallback: number): Buffer =>
    integer(size, fields[name] ?? fallback);
  const checked = Buffer.concat([
    ...[integer(2, attributes), field("lastOffsetDelta", 4, records.length - 1)],
    ...[integer(8, first), field("maxTimestamp", 8, Math.max(first, ...times))],
    ...[field("producerId", 8, -1), field("producerEpoch", 2, -1), field("baseSequence", 4, -1)],
    ...[field("count", 4, records.length), codec < 0 ? body : compress(codec, body)],
  ]);
  const batch = Buffer.concat([
    ...[field("baseOffset", 8, 0), field("length", 4, UNCHECKED_BYTES + checked.length)],
    ...[field("leaderEpoch", 4, -1), field("magic", 1, 2), field("crc", 4, crc32c(checked))],
    checked,
  ]);
  return batch.subarray(0, batch.length - Number(cut));
}

/** Big-endian, in `size` bytes. */
export function integer(size: number, value: Json): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(`${value}`));
  return bytes.subarray(-size);
}

function encodeRecord(record: JsonObject, index: number, timeDelta: number): Buffer {
  const { key, value, offsetDelta = index } = record;
  const headers = (record["headers"] ?? []) as Json[][];
  const body = Buffer.concat([
    ...[0, timeDelta, Number(offsetDelta)].map(varint),
    ...[sized(key), sized(value), varint(headers.length), ...headers.flat().map(sized)],
  ]);
  return Buffer.concat([varint(body.length), body]);
}

function sized(value: Json = null): Uint8Array {
  if (value === null) return varint(-1);
  const { base64, size } = value as { base64?: string; size?: number };
  const text = size === undefined ? `${value}` : "x".repeat(size);
  const bytes = base64 === undefined ? Buffer.from(text) : Buffer.from(base64, "base64");
  return Buffer.concat([varint(bytes.length), bytes]);
}

function varint(value: number): Uint8Array {
  const writer = new Writer();
  writer.varlong(BigInt(value));
  return writer.finishWhole();
}

/** The size of an uncompressed batch follows from its records, so only a deviation is recorded. */
function minimalSize(records: readonly LogRecord[]): number {
  const like = (bytes: Uint8Array | null): Json => bytes && { size: bytes.length };
  const equivalent = records.map(({ key, value, headers, timestamp }) => ({
    ...{ key: like(key), value: like(value), timestamp },
    headers: headers.map((header) => [header.key, like(header.value)]),
  }));
  return encodeBatches(equivalent, 0).length;
}

/** A record is `OFFSET:KEY=VALUE`, followed by its headers in parentheses. */
export function describeBatches(bytes: Uint8Array): Json {
  const text = (value: Uint8Array | null): string => {
    if (value === null) return "null";
    return value.length > 200 ? `<sha1 ${hash("sha1", value)}>` : Buffer.from(value).toString();
  };
  const batches = [...readBatches(bytes)];
  const incomplete = batches.reduce((rest, batch) => rest - batch.bytes.length, bytes.length);
  const described = batches.map((batch) => {
    const records = [...readRecords(batch)];
    const { baseOffset, lastOffset, codec, leaderEpoch, producerId, producerEpoch } = batch;
    const times = [batch.maxTimestamp, ...records.map((record) => record.timestamp)];
    const lines = records.map(({ offset, key, value, headers }) => {
      if (batch.isControl) return `${offset}:${key?.[3] === 1 ? "COMMIT" : "ABORT"}`;
      const rest = headers.map((header) => `(${header.key}=${text(header.value)})`).join("");
      return `${offset}:${key === null ? "" : `${text(key)}=`}${text(value)}${rest}`;
    });
    const view = Buffer.from(batch.bytes);
    return {
      ...{ baseOffset, lastOffset, codec, leaderEpoch, transactional: batch.isTransactional },
      ...(producerId !== -1 && { producerId, producerEpoch, baseSequence: batch.baseSequence }),
      logAppendTime: batch.timestampType === "LogAppendTime",
      corrupt: view.readUInt32BE(17) !== crc32c(view.subarray(21)) >>> 0,
      excessBytes: CODECS[codec] === "none" ? view.length - minimalSize(records) : 0,
      times: times.join(" "),
      records: lines.join(" "),
    };
  });
  return incomplete > 0 ? [...described, { incomplete }] : described;
}
