// Parses and validates a produce request in the body formats of REST Proxy v2.

import type { HttpRequest } from "@odradek/http";
import { parseJson } from "@odradek/http/parsing";
import { sourceJson } from "@odradek/serdes/exact_json";
import { ProduceError } from "./errors.ts";

const FORMATS = ["json", "binary", "avro", "protobuf", "jsonschema"] as const;
export const PARTS = ["key", "value"] as const;

export type BodyFormat = (typeof FORMATS)[number];
export type KeyOrValue = (typeof PARTS)[number];

export interface BodyRecord {
  /** Parsed JSON, which `JSON.stringify` prints with the digits that were sent. */
  readonly key: unknown;
  readonly value: unknown;
  readonly partition: number | undefined;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/** The id of a registered schema, or the text of a schema. */
export type GivenSchema = number | string;

export interface ProduceBody {
  readonly format: BodyFormat;
  readonly schemas: Readonly<Record<KeyOrValue, GivenSchema | undefined>>;
  readonly records: readonly BodyRecord[];
}

const RECORDS_MAX = 10_000;
/** A body of 2 MiB reaches this only with about 8 bytes per value, including its name. */
const VALUES_MAX = 250_000;
/** The memory per JSON value during parsing, which an array or object takes twice, and after it. */
const VALUE_PEAK_BYTES = 240;
const VALUE_KEPT_BYTES = 64;
const HEADERS_MAX = 100;
/** The request's own thread parses a schema that is not registered yet. */
const SCHEMA_LENGTH_MAX = 256 * 1024;
const INT32_MAX = 2 ** 31 - 1;
const BODY_FIELDS = ["records", "key_schema", "key_schema_id", "value_schema", "value_schema_id"];
const RECORD_FIELDS = ["key", "value", "partition", "headers"];
const [QUOTE, BACKSLASH, COMMA, SPACE, OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] =
  Buffer.from('"\\, []{}');

/** A browser sends none of these types to another origin without asking first. */
export function formatOf(request: Pick<HttpRequest, "header">): BodyFormat {
  const encoding = request.header("content-encoding") ?? "identity";
  if (encoding.toLowerCase() !== "identity") {
    throw new ProduceError("UNSUPPORTED_FORMAT", "Content-Encoding is not supported: remove it");
  }
  const type = (request.header("content-type") ?? "").split(";")[0]?.trim().toLowerCase();
  if (type === "application/vnd.kafka.v2+json") return "binary";
  const format = FORMATS.find((one) => type === `application/vnd.kafka.${one}.v2+json`);
  if (format !== undefined) return format;
  throw new ProduceError(
    "UNSUPPORTED_FORMAT",
    `Invalid Content-Type ${quoted(type ?? "")}: expected application/vnd.kafka.FORMAT.v2+json, ` +
      `where FORMAT is one of ${FORMATS.join(", ")}`,
  );
}

/** Estimates from the number of JSON values, without allocating. Throws if there are too many. */
export function parsingMemory(bytes: Uint8Array): { peakBytes: number; keptBytes: number } {
  let count = 1;
  let containers = 0;
  let previous: number | undefined;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] as number;
    if (byte <= (SPACE as number)) continue;
    const isFirst = previous === OPEN_ARRAY || previous === OPEN_OBJECT;
    if (byte === COMMA || (isFirst && byte !== CLOSE_ARRAY && byte !== CLOSE_OBJECT)) count++;
    if (isFirst) containers++;
    previous = byte;
    if (byte !== QUOTE) continue;
    for (at++; at < bytes.length && bytes[at] !== QUOTE; at++) if (bytes[at] === BACKSLASH) at++;
  }
  const peakBytes = VALUE_PEAK_BYTES * (count + containers);
  if (count <= VALUES_MAX) return { peakBytes, keptBytes: VALUE_KEPT_BYTES * count };
  const what = `The request has more than ${VALUES_MAX} JSON values`;
  throw new ProduceError("TOO_LARGE", `${what}: send fewer records at once, or the format binary`);
}

/** Throws HttpError. */
export function parseBody(bytes: Uint8Array, format: BodyFormat): ProduceBody {
  const body = fieldsOf(parseJson(bytes, keepDigits), "body", BODY_FIELDS);
  const { records } = body;
  if (!Array.isArray(records) || records.length === 0) {
    throw invalid("records", 'an array of at least one record, such as [{"value": …}]');
  }
  if (records.length > RECORDS_MAX) {
    const message = `The request has ${records.length} records, and the limit is ${RECORDS_MAX}`;
    throw new ProduceError("TOO_LARGE", message);
  }
  const schemas = { key: schemaOf(body, "key"), value: schemaOf(body, "value") };
  if ((format === "json" || format === "binary") && (schemas.key ?? schemas.value) !== undefined) {
    const message = `The format ${format} takes no schema: change the Content-Type`;
    throw new ProduceError("INVALID_REQUEST", message);
  }
  return { format, schemas, records: records.map(recordOf) };
}

/** A number could otherwise be rounded, or become null. */
function keepDigits(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  const isChanged = typeof value === "number" && String(value) !== context?.source;
  return isChanged ? sourceJson.rawJSON(context?.source ?? "") : value;
}

function recordOf(given: unknown, index: number): BodyRecord {
  const path = `records[${index}]`;
  const record = fieldsOf(given, path, RECORD_FIELDS);
  const { key = null, value = null } = record;
  const partition = int32Of(record["partition"], `${path}.partition`);
  return { key, value, partition, headers: headersOf(record["headers"], `${path}.headers`) };
}

function headersOf(given: unknown, path: string): BodyRecord["headers"] {
  if (given === undefined || given === null) return [];
  const entries = Object.entries(fieldsOf(given, path));
  if (entries.length > HEADERS_MAX) throw invalid(path, `at most ${HEADERS_MAX} headers`);
  return entries.map(([key, value]) => {
    if (key.isWellFormed() && value === null) return { key, value };
    if (key.isWellFormed() && typeof value === "string" && value.isWellFormed()) {
      return { key, value: Buffer.from(value) };
    }
    throw invalid(`header ${quoted(key)} in ${path}`, "a string of valid Unicode, or null");
  });
}

/** As in REST Proxy, an id takes precedence. */
function schemaOf(body: Record<string, unknown>, part: KeyOrValue): GivenSchema | undefined {
  const id = int32Of(body[`${part}_schema_id`], `${part}_schema_id`);
  const text = body[`${part}_schema`] ?? undefined;
  if (text === undefined || (typeof text === "string" && text.length <= SCHEMA_LENGTH_MAX)) {
    return id ?? text;
  }
  throw invalid(`${part}_schema`, `a string of at most ${SCHEMA_LENGTH_MAX} characters`);
}

function int32Of(value: unknown, path: string): number | undefined {
  if (value === undefined || value === null) return undefined;
  const isInteger = typeof value === "number" && Number.isInteger(value);
  if (isInteger && value >= 0 && value <= INT32_MAX) return value;
  throw invalid(path, `an integer from 0 to ${INT32_MAX}`);
}

/** An unknown field is an error, since a misspelled `value` would write a tombstone. */
function fieldsOf(value: unknown, path: string, known?: readonly string[]) {
  const isObject = value instanceof Object && !Array.isArray(value);
  if (!isObject) throw invalid(path, "an object");
  const unknown = known && Object.keys(value).find((name) => !known.includes(name));
  if (unknown === undefined) return value as Record<string, unknown>;
  const message = `Unknown field ${quoted(unknown)} in ${path}: expected ${known?.join(", ")}`;
  throw new ProduceError("INVALID_REQUEST", message);
}

function invalid(path: string, expected: string): ProduceError {
  return new ProduceError("INVALID_REQUEST", `Invalid ${path}: expected ${expected}`);
}

export function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 300));
}
