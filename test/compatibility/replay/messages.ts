// Converts a scenario's requests to messages, and responses to JSON that can be compared.

import { buildBatch, CODECS, readBatches, readRecords } from "@odradek/protocol";
import { apis } from "@odradek/protocol/messages/mod";
import { fromJson, type Json, type JsonObject, toJson } from "@odradek/protocol/schema/json";
import type { AnyApi, Shape } from "@odradek/protocol/schema/mod";

export interface Call {
  readonly api: AnyApi;
  readonly version: number;
}

interface RecordFields {
  readonly key?: string;
  readonly value?: string | null;
  readonly headers?: readonly (readonly [string, string])[];
}

interface BatchFields {
  readonly records: readonly (string | RecordFields)[];
  readonly compression?: (typeof CODECS)[number];
  readonly timestamp?: number;
  readonly transactional?: boolean;
  readonly producerId?: string;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
}

interface NestedType {
  readonly shape?: Shape;
  readonly element?: NestedType;
}

/** Parses `Name:version`. */
export function callOf(text: string): Call {
  const [name, version] = text.split(":");
  const api = [...apis.values()].find((one) => one.name === name);
  if (api === undefined || version === undefined) {
    throw new Error(`Invalid request ${text}: expected a macro, or API:VERSION`);
  }
  return { api, version: Number(version) };
}

/** Omitted fields take their defaults, and records take `timestamp` unless they have one. */
export function requestOf({ api, version }: Call, fields: Json, timestamp: number): never {
  const encoded = mapRecords(fields, (records) => {
    const batch = (Array.isArray(records) ? { records } : records) as unknown as BatchFields;
    return Buffer.from(batchOf({ timestamp, ...batch })).toString("base64");
  });
  return withDefaults(api.request.type, fromJson(api.request, encoded, version)) as never;
}

export function responseOf({ api, version }: Call, response: object): JsonObject {
  const json = toJson(api.response, response, version);
  return mapRecords(json, (records) => records && batchesOf(records as string)) as JsonObject;
}

function withDefaults({ shape, element }: NestedType, value: unknown): unknown {
  if (value === null) return null;
  if (element !== undefined) return (value as unknown[]).map((one) => withDefaults(element, one));
  if (shape === undefined) return value;
  return Object.fromEntries(
    Object.entries(shape).map(([name, field]) => {
      const given = (value as Record<string, unknown>)[name];
      const type = field.type as NestedType;
      return [name, given === undefined ? field.defaultValue : withDefaults(type, given)];
    }),
  );
}

function mapRecords(json: Json, convert: (records: Json) => Json): Json {
  if (json === null || typeof json !== "object") return json;
  if (Array.isArray(json)) return json.map((one: Json) => mapRecords(one, convert));
  return Object.fromEntries(
    Object.entries(json).map(([name, value]) => [
      name,
      name === "records" ? convert(value) : mapRecords(value, convert),
    ]),
  );
}

function batchOf(batch: BatchFields): Uint8Array {
  const bytes = (text: string | null = null): Uint8Array | null =>
    text === null ? null : Buffer.from(text);
  const records = batch.records
    .map((record): RecordFields => (typeof record === "string" ? { value: record } : record))
    .map(({ key, value, headers = [] }) => ({
      key: bytes(key),
      value: bytes(value),
      headers: headers.map(([name, text]) => ({ key: name, value: bytes(text) })),
    }));
  return buildBatch(records, {
    ...batch,
    codec: CODECS.indexOf(batch.compression ?? "none"),
    isTransactional: batch.transactional ?? false,
    producerId: Number(batch.producerId ?? -1),
  });
}

/** A record is `OFFSET:KEY=VALUE`, followed by its headers in parentheses. */
function batchesOf(base64: string): Json {
  const text = (bytes: Uint8Array | null): string =>
    bytes === null ? "null" : Buffer.from(bytes).toString();
  return Array.from(readBatches(Buffer.from(base64, "base64")), (batch) => ({
    baseOffset: batch.baseOffset,
    lastOffset: batch.lastOffset,
    codec: batch.codec,
    transactional: batch.isTransactional,
    records: Array.from(readRecords(batch), ({ offset, key, value, headers }) => {
      if (batch.isControl) return `${offset}:${key?.[3] === 1 ? "COMMIT" : "ABORT"}`;
      const rest = headers.map((header) => `(${header.key}=${text(header.value)})`).join("");
      return `${offset}:${key === null ? "" : `${text(key)}=`}${text(value)}${rest}`;
    }).join(" "),
  }));
}
