// A record as a line: the wanted fields in a fixed order, as Kafka's console consumer shows them.

import type { ConsumerRecord } from "@odradek/client";
import { type ContentText, contentText } from "./content_text.ts";

export interface FormatterOptions {
  readonly isShown: Readonly<Record<Field, boolean>>;
  readonly keySeparator: string;
  readonly lineSeparator: string;
  readonly headersSeparator: string;
  readonly nullLiteral: string;
  /** Undefined: the bytes as they are. */
  readonly keyText: ContentText | undefined;
  readonly valueText: ContentText | undefined;
  readonly headersText: ContentText | undefined;
}

/** In the order in which they are shown. */
const FIELDS = [
  "timestamp",
  "partition",
  "offset",
  "delivery",
  "epoch",
  "headers",
  "key",
  "value",
] as const;
type Field = (typeof FIELDS)[number];

const NO_HEADERS = "NO_HEADERS";

/** From the properties of `--formatter-property`. Failure for a deserializer that is none. */
export function formatterOptions(properties: ReadonlyMap<string, string>): FormatterOptions {
  const isShown = (field: Field): boolean => {
    const given = properties.get(`print.${field}`);
    return given === undefined ? field === "value" : given.trim().toLowerCase() === "true";
  };
  const text = (name: string): ContentText | undefined => {
    const given = properties.get(name);
    return given === undefined ? undefined : contentText(given);
  };
  return {
    isShown: Object.fromEntries(FIELDS.map((field) => [field, isShown(field)])) as never,
    keySeparator: properties.get("key.separator") ?? "\t",
    lineSeparator: properties.get("line.separator") ?? "\n",
    headersSeparator: properties.get("headers.separator") ?? ",",
    nullLiteral: properties.get("null.literal") ?? "null",
    keyText: text("key.deserializer"),
    valueText: text("value.deserializer"),
    headersText: text("headers.deserializer") ?? text("header.deserializer"),
  };
}

/** What a record becomes. Bytes, since keys and values need not be text. */
export type Formatter = (record: PrintedRecord) => Uint8Array;

export interface PrintedRecord extends ConsumerRecord {
  /** Only a share group counts deliveries. */
  readonly deliveryCount?: number;
  /** The JSON that a schema registry has made of the key and the value, if it has. */
  readonly keyJson?: string | undefined;
  readonly valueJson?: string | undefined;
}

export function lineFormatter(options: FormatterOptions): Formatter {
  const shown = FIELDS.filter((field) => options.isShown[field]);
  const separator = Buffer.from(options.keySeparator);
  const end = Buffer.from(options.lineSeparator);
  return (record) => {
    const parts: Uint8Array[] = [];
    for (const field of shown) {
      if (parts.length > 0) parts.push(separator);
      parts.push(fieldBytes(field, record, options));
    }
    parts.push(end);
    return Buffer.concat(parts);
  };
}

function fieldBytes(field: Field, record: PrintedRecord, options: FormatterOptions): Uint8Array {
  switch (field) {
    case "timestamp":
      return Buffer.from(timestampText(record));
    case "partition":
      return Buffer.from(`Partition:${record.partition}`);
    case "offset":
      return Buffer.from(`Offset:${record.offset}`);
    case "delivery":
      return Buffer.from(`Delivery:${record.deliveryCount ?? 1}`);
    case "epoch":
      return Buffer.from(`Epoch:${record.leaderEpoch < 0 ? "NOT_PRESENT" : record.leaderEpoch}`);
    case "headers":
      return Buffer.concat(headerParts(record, options));
    case "key":
      if (record.keyJson !== undefined) return Buffer.from(record.keyJson);
      return shownBytes(record.key, options.keyText, options);
    case "value":
      if (record.valueJson !== undefined) return Buffer.from(record.valueJson);
      return shownBytes(record.value, options.valueText, options);
  }
}

function timestampText({ timestamp, timestampType }: ConsumerRecord): string {
  return timestamp < 0 ? "NO_TIMESTAMP" : `${timestampType}:${timestamp}`;
}

function headerParts({ headers }: ConsumerRecord, options: FormatterOptions): Uint8Array[] {
  if (headers.length === 0) return [Buffer.from(NO_HEADERS)];
  const separator = Buffer.from(options.headersSeparator);
  return headers.flatMap(({ key, value }, i) => [
    ...(i === 0 ? [] : [separator]),
    Buffer.from(`${key}:`),
    shownBytes(value, options.headersText, options),
  ]);
}

function shownBytes(
  bytes: Uint8Array | null,
  text: ContentText | undefined,
  { nullLiteral }: FormatterOptions,
): Uint8Array {
  if (bytes === null) return Buffer.from(nullLiteral);
  return text === undefined ? bytes : Buffer.from(text(bytes));
}
