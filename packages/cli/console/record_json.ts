// The JSON Lines of `consume --json` and `produce --json`. A key, value or header value is a string
// if it is UTF-8, and otherwise hex with `valueEncoding: "hex"`, as in the console's export. If it
// was decoded, `valueFormat` names the decoder.

import { isUtf8 } from "node:buffer";
import { reason } from "@odradek/base";
import { Failure } from "../failure.ts";
import { excerpt } from "../input/excerpt.ts";
import { memberSources } from "../input/json_source.ts";
import { asString, contentText, decoderName } from "./content_text.ts";
import type { Formatter } from "./formatter.ts";
import type { LineRecord } from "./line_sender.ts";

type Part = "key" | "value";
/** Returns the JSON members for one part of a record. */
type PartWriter = (name: Part, bytes: Uint8Array | null) => string;

export function jsonFormatter(properties: ReadonlyMap<string, string>): Formatter {
  const writerOf = (part: string): PartWriter =>
    partWriter(properties.get(`${part}.deserializer`) ?? "string");
  const [key, value, header] = [writerOf("key"), writerOf("value"), writerOf("headers")];
  return (record) => {
    const { topic, partition, offset, timestamp, timestampType, deliveryCount } = record;
    const { keyJson, valueJson } = record;
    const head = { topic, partition, offset, timestamp, timestampType, deliveryCount };
    const headers = record.headers.map(
      (one) => `{"key":${headerName(one.key)},${header("value", one.value)}}`,
    );
    const members = [
      JSON.stringify(head).slice(1, -1),
      `"headers":[${headers.join(",")}]`,
      keyJson === undefined ? key("key", record.key) : decoded("key", keyJson, "schema"),
      valueJson === undefined
        ? value("value", record.value)
        : decoded("value", valueJson, "schema"),
    ];
    return Buffer.from(`{${members.join(",")}}\n`);
  };
}

/** The client decodes names as UTF-8, so U+FFFD may stand for bytes that it has replaced. */
function headerName(name: string): string {
  if (!name.includes("\ufffd")) return JSON.stringify(name);
  const problem = `the header name "${excerpt(name)}" has invalid UTF-8 or U+FFFD`;
  const remedy = "Print the record without --json, or skip it with consume --skip-message-on-error";
  throw new Failure(`${problem}, so JSON may not have its exact bytes. ${remedy}`);
}

/** `json` is inserted as text, because parsing it would round its numbers. */
function decoded(name: Part, json: string, format: string): string {
  return `"${name}":${json},"${name}Format":"${format}"`;
}

function partWriter(deserializer: string): PartWriter {
  const [text, format] = [contentText(deserializer), decoderName(deserializer)];
  return (name, bytes) => {
    if (bytes === null) return `"${name}":null`;
    if (text === asString && isUtf8(bytes)) return `"${name}":${JSON.stringify(text(bytes))}`;
    if (text === asString || format === "hex") {
      return `"${name}":"${bytes.toHex()}","${name}Encoding":"hex"`;
    }
    return decoded(name, format === "json" ? text(bytes) : JSON.stringify(text(bytes)), format);
  };
}

const HEADER_FIELDS = new Set(["key", "value", "valueEncoding", "valueFormat"]);
const RECORD_FIELDS = new Set([
  ...HEADER_FIELDS,
  ...["keyEncoding", "keyFormat", "headers", "timestamp"],
  // These describe where the record was, and are not written.
  ...["topic", "partition", "offset", "timestampType", "deliveryCount", "state"],
]);

/** The source text of an object's members. */
type Members = ReadonlyMap<string, string>;

export class JsonRecordReader {
  readonly #encodedParts: readonly Part[];
  #lineNumber = 0;

  /** `encodedParts`: those that the caller encodes from JSON with a schema. */
  constructor(encodedParts: readonly Part[]) {
    this.#encodedParts = encodedParts;
  }

  /** Throws Failure, with the line number, unless the line gives the record's exact contents. */
  read(line: Buffer): LineRecord {
    this.#lineNumber++;
    try {
      if (!isUtf8(line)) throw new SyntaxError("it is not valid UTF-8");
      const text = line.toString();
      JSON.parse(text);
      const members = objectMembers(text, RECORD_FIELDS);
      const content = (part: Part) => contentOf(members, part, this.#encodedParts.includes(part));
      const contents = { key: content("key"), value: content("value") };
      return { ...contents, headers: headersOf(members), ...timestampOf(members) };
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      throw new Failure(`Line ${this.#lineNumber} is not a record of --json: ${reason(error)}`);
    }
  }
}

function objectMembers(json: string, known: ReadonlySet<string>): Members {
  if (!json.trimStart().startsWith("{")) throw new SyntaxError("expected an object");
  const members = new Map<string, string>();
  for (const { name, source } of memberSources(json)) {
    if (/^(key|value)Truncated$/.test(name)) {
      throw new SyntaxError("it is truncated; export the record with consume --json");
    }
    if (!known.has(name)) throw new SyntaxError(`unknown field "${excerpt(name)}"`);
    if (members.has(name)) throw new SyntaxError(`"${name}" appears twice`);
    members.set(name, source);
  }
  if (!members.has("value")) throw new SyntaxError('"value" is missing; a tombstone has null');
  return members;
}

/** A record without a timestamp, which Kafka reports as -1, gets the current time. */
function timestampOf(members: Members): Pick<LineRecord, "timestamp"> {
  const timestamp: unknown = JSON.parse(members.get("timestamp") ?? "null");
  if (timestamp === null || timestamp === -1) return {};
  if (typeof timestamp === "number" && Number.isSafeInteger(timestamp) && timestamp >= 0) {
    return { timestamp };
  }
  const remedy = "remove it to use the current time";
  throw new SyntaxError(`"timestamp" must be milliseconds since 1970, below 2^53; ${remedy}`);
}

function headersOf(members: Members): NonNullable<LineRecord["headers"]> {
  const list = members.get("headers") ?? "[]";
  if (!list.startsWith("[")) throw new SyntaxError('"headers" must be an array');
  return Array.from(memberSources(list), ({ source }) => {
    const header = objectMembers(source, HEADER_FIELDS);
    const key = stringOf(header, "key");
    if (key === undefined) throw new SyntaxError('a header needs a "key"');
    return { key, value: contentOf(header, "value", false) };
  });
}

function contentOf(members: Members, part: Part, isEncoded: boolean): Buffer | null {
  const source = members.get(part) ?? "null";
  const [format, encoding] = ["Format", "Encoding"].map((end) => stringOf(members, part + end));
  if (format === "json" || (format === "schema" && isEncoded)) {
    if (encoding === undefined) return Buffer.from(source);
  }
  if (format === "schema" || encoding === "json") {
    const remedy = `export it without a registry, or encode it with --${part}-subject`;
    throw new SyntaxError(`its ${part} was decoded with a schema; ${remedy}`);
  }
  if (format !== undefined && format !== "hex") {
    const remedy = "export it without a deserializer";
    throw new SyntaxError(`its ${part} was decoded as ${excerpt(format)}; ${remedy}`);
  }
  const text = stringOf(members, part);
  if (text === undefined) return null;
  if (encoding === undefined) return Buffer.from(text);
  if (encoding === "hex" && text.length % 2 === 0 && !/[^\da-f]/i.test(text)) {
    return Buffer.from(text, "hex");
  }
  throw new SyntaxError(`${part}Encoding must be "hex", with pairs of hex digits in "${part}"`);
}

/** Undefined for null or a missing member. */
function stringOf(members: Members, name: string): string | undefined {
  const value: unknown = JSON.parse(members.get(name) ?? "null");
  if (value === null) return undefined;
  if (typeof value !== "string") {
    throw new SyntaxError(`"${name}" must be a string, unless "${name}Format" is "json"`);
  }
  if (value.isWellFormed()) return value;
  throw new SyntaxError(`"${name}" has a lone surrogate, which UTF-8 cannot encode`);
}
