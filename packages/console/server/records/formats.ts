// The deserializers that a user can choose for keys and values, and their serializers.

import { isUtf8 } from "node:buffer";
import { HttpError } from "@odradek/http";
import { NUMBER_FORMATS, type NumberFormat } from "@odradek/operations/records/number_formats";

/** Both functions return undefined for input that does not have the format. */
interface Codec {
  /** Describes valid input of `encode`. */
  readonly expected: string;
  decode(bytes: Buffer): string | undefined;
  encode(text: string): Uint8Array | undefined;
}

function numeric({ sizeBytes, read, write }: NumberFormat, kind: string): Codec {
  const viewOf = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset, sizeBytes);
  return {
    expected: `a ${8 * sizeBytes}-bit ${kind}`,
    decode: (bytes) => (bytes.length === sizeBytes ? read(viewOf(bytes)) : undefined),
    encode(text) {
      const bytes = new Uint8Array(sizeBytes);
      return write(viewOf(bytes), text.trim()) ? bytes : undefined;
    },
  };
}

/** Buffer skips invalid characters, so the result is checked by converting it back. */
function strictly(text: string, encoding: "hex" | "base64"): Buffer | undefined {
  const bytes = Buffer.from(text, encoding);
  return bytes.toString(encoding) === text ? bytes : undefined;
}

function fromHex(text: string): Buffer | undefined {
  return strictly(text.toLowerCase().replace(/^0x|\s/g, ""), "hex");
}

const UUID: Codec = {
  expected: "a UUID",
  decode(bytes) {
    if (bytes.length !== 16) return undefined;
    return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  },
  encode(text) {
    const bytes = fromHex(text.replaceAll("-", ""));
    return bytes?.length === 16 ? bytes : undefined;
  },
};

/** Kafka Streams' TimeWindowedSerializer: a string key, then the window's start in epoch ms. */
const WINDOWED: Codec = {
  expected: "a key and a window start, such as user-1@2026-01-31T12:00:00.000Z",
  decode(bytes) {
    const key = bytes.subarray(0, -8);
    if (bytes.length < 8 || !isUtf8(key)) return undefined;
    const start: string | null = new Date(Number(bytes.readBigInt64BE(key.length))).toJSON();
    return start === null ? undefined : `${key}@${start}`;
  },
  encode(text) {
    const at = text.lastIndexOf("@");
    const startMs = Date.parse(text.slice(at + 1));
    if (at < 0 || !text.endsWith("Z") || Number.isNaN(startMs)) return undefined;
    const start = Buffer.alloc(8);
    start.writeBigInt64BE(BigInt(startMs));
    return Buffer.concat([Buffer.from(text.slice(0, at)), start]);
  },
};

const CODECS = {
  text: { expected: "text", decode: String, encode: (text) => Buffer.from(text) },
  hex: {
    expected: "pairs of hexadecimal digits",
    decode: (bytes) => bytes.toString("hex"),
    encode: fromHex,
  },
  base64: {
    expected: "Base64 with padding",
    decode: (bytes) => bytes.toString("base64"),
    encode: (text) => strictly(text.replace(/\s/g, ""), "base64"),
  },
  short: numeric(NUMBER_FORMATS.short, "integer"),
  integer: numeric(NUMBER_FORMATS.integer, "integer"),
  long: numeric(NUMBER_FORMATS.long, "integer"),
  float: numeric(NUMBER_FORMATS.float, "floating-point number"),
  double: numeric(NUMBER_FORMATS.double, "floating-point number"),
  uuid: UUID,
  windowed: WINDOWED,
} satisfies Record<string, Codec>;

export type ContentFormat = keyof typeof CODECS;
export const CONTENT_FORMATS = Object.keys(CODECS) as readonly ContentFormat[];

/** Undefined if the bytes do not have the format. */
export function decodeAs(format: ContentFormat, bytes: Buffer): string | undefined {
  return CODECS[format].decode(bytes);
}

/** Throws HttpError 422, which names `part`. */
export function encodeAs(format: ContentFormat, text: string, part: string): Uint8Array {
  const bytes = CODECS[format].encode(text);
  if (bytes !== undefined) return bytes;
  throw new HttpError(422, `Invalid ${part}: expected ${CODECS[format].expected}`);
}
