// A record as the page shows it: keys, values and headers as strings.

import { isUtf8 } from "node:buffer";
import type { ConsumerRecord } from "@odradek/client";
import { letterOf } from "@odradek/operations/dead_letters/letter";
import type { RecordState } from "@odradek/operations/records/windows";
import { type ContentFormat, decodeAs } from "./formats.ts";
import { envelopePayload, withoutUnicodeEscapes } from "./json_fields.ts";

export interface ContentView {
  /** `json` was decoded with a schema. `hex` is used for bytes that are not readable text. */
  readonly encoding: "text" | "json" | "hex";
  readonly text: string;
  readonly sizeBytes: number;
  readonly isTruncated?: boolean;
  /** The schema that it was decoded with, or why decoding failed. */
  readonly note?: string;
  /** The chosen deserializer, if it has produced `text`. */
  readonly format?: ContentFormat;
  /** In a preview, the start of the payload of a Kafka Connect envelope. */
  readonly payload?: string;
}

export interface RecordView {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly state: RecordState;
  readonly key: ContentView | null;
  readonly value: ContentView | null;
  readonly headers: readonly { readonly key: string; readonly value: ContentView | null }[];
  /** The requested fields of a JSON value; null for a missing one. */
  readonly fields?: readonly (string | null)[];
  /** Where a dead letter came from. */
  readonly source: {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number | undefined;
    readonly reason: string;
  } | null;
}

/** Returns undefined for bytes that need no schema, and no `json` if decoding has failed. */
export type ContentDecoder = (
  record: ConsumerRecord,
  part: "key" | "value",
) => Promise<{ readonly json?: string; readonly note: string } | undefined>;

export interface Decoding {
  /** Used for a part without a chosen format. */
  readonly decode: ContentDecoder | undefined;
  readonly keyFormat?: ContentFormat | undefined;
  readonly valueFormat?: ContentFormat | undefined;
}

const COLOR_CODE = "\x1b\\[[\\d;]{0,40}[mK]";
/** Control characters other than tabs, line breaks and color codes indicate binary content. */
const BINARY = new RegExp(`(?!${COLOR_CODE})[^\\P{Cc}\\t\\n\\r]`, "u");
/** A small compressed batch can hold a value that would exhaust the heap as a string. */
const CONTENT_BYTES_MAX = 4 << 20;
/** A preview shows no headers, but a record can have any number of them. */
const PREVIEW_HEADERS_MAX = 20;

function plainView(bytes: Uint8Array | null, format?: ContentFormat): ContentView | null {
  if (bytes === null) return null;
  const sizeBytes = bytes.length;
  const start = Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(sizeBytes, CONTENT_BYTES_MAX));
  const size = { sizeBytes, ...(sizeBytes > CONTENT_BYTES_MAX && { isTruncated: true }) };
  if (format !== undefined) {
    const text = decodeAs(format, start);
    if (text !== undefined)
      return { encoding: format === "hex" ? "hex" : "text", text, format, ...size };
    const note = `not decoded: these ${sizeBytes} bytes do not have the format ${format}`;
    return { ...(plainView(bytes) as ContentView), note };
  }
  const text = isUtf8(bytes) ? start.toString() : undefined;
  return text === undefined || BINARY.test(text)
    ? { encoding: "hex", text: start.toString("hex"), ...size }
    : { encoding: "text", text, ...size };
}

export async function recordView(
  record: ConsumerRecord,
  state: RecordState,
  { decode, ...formats }: Decoding,
): Promise<RecordView> {
  const contentOf = async (part: "key" | "value"): Promise<ContentView | null> => {
    const format = formats[`${part}Format`];
    const plain = plainView(record[part], format);
    if (format !== undefined) return plain;
    const decoded = plain && !plain.isTruncated && (await decode?.(record, part));
    if (!plain || !decoded) return plain;
    const { json, note } = decoded;
    return json === undefined
      ? { ...plain, note }
      : { ...plain, encoding: "json", text: json, note };
  };
  const { partition, offset, timestamp } = record;
  const letter = record.headers.length > 0 ? letterOf(record) : undefined;
  return {
    partition,
    offset,
    timestamp,
    state,
    key: await contentOf("key"),
    value: await contentOf("value"),
    headers: record.headers.map(({ key, value }) => ({ key, value: plainView(value) })),
    source: letter
      ? {
          topic: letter.topic,
          partition: letter.partition,
          offset: letter.offset,
          reason: letter.reason,
        }
      : null,
  };
}

/** Limits every string to `lengthMax` characters. */
export function truncated(view: RecordView, lengthMax: number): RecordView {
  // V8's slices keep the whole string alive, so the prefix is copied.
  const cut = (text: string): string =>
    text.length <= lengthMax ? text : Buffer.from(text.slice(0, lengthMax)).toString();
  const short = (content: ContentView | null): ContentView | null =>
    content === null || content.text.length <= lengthMax
      ? content
      : { ...content, text: cut(content.text), isTruncated: true };
  const preview = (content: ContentView | null): ContentView | null => {
    // An opened or exported record keeps its exact text.
    const isPreview = content?.encoding === "text" && lengthMax < Infinity;
    const shown = short(
      isPreview ? { ...content, text: withoutUnicodeEscapes(content.text) } : content,
    );
    const payload = content && lengthMax < Infinity ? envelopePayload(content.text) : undefined;
    return shown && payload !== undefined ? { ...shown, payload: cut(payload) } : shown;
  };
  const { key, value, headers, source, fields } = view;
  return {
    ...view,
    key: preview(key),
    value: preview(value),
    ...(fields && { fields: fields.map((one) => one && cut(one)) }),
    headers: headers
      .slice(0, Math.max(PREVIEW_HEADERS_MAX, lengthMax / 100))
      .map((one) => ({ key: cut(one.key), value: short(one.value) })),
    source: source && { ...source, topic: cut(source.topic), reason: cut(source.reason) },
  };
}
