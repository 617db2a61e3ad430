// Keys, values and headers as text. Bytes that are no UTF-8 show as U+FFFD; numbers are big-endian.

import { isUtf8 } from "node:buffer";
import { reason } from "@odradek/base";
import { NUMBER_FORMATS, type NumberFormat } from "@odradek/operations/records/number_formats";
import { Failure } from "../failure.ts";
import { compactJson } from "../input/json_source.ts";

/** What turns bytes into what is shown. */
export type ContentText = (bytes: Uint8Array) => string;

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

function view(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function sized({ sizeBytes: size, read }: NumberFormat): ContentText {
  return (bytes) => {
    if (bytes.length !== size) {
      throw new Failure(`Cannot decode a number: expected ${size} bytes, found ${bytes.length}`);
    }
    return read(view(bytes));
  };
}

export const asString: ContentText = (bytes) => utf8.decode(bytes);

function asJson(bytes: Uint8Array): string {
  try {
    if (!isUtf8(bytes)) throw new SyntaxError("it is not valid UTF-8");
    const text = utf8.decode(bytes);
    JSON.parse(text);
    return compactJson(text);
  } catch (error) {
    throw new Failure(`Cannot read JSON: ${reason(error)}`, { cause: error });
  }
}

/** By their short names. */
const TEXTS: Readonly<Record<string, ContentText>> = {
  string: asString,
  json: asJson,
  hex: (bytes) => bytes.toHex(),
  ...Object.fromEntries(Object.entries(NUMBER_FORMATS).map(([name, one]) => [name, sized(one)])),
  uuid: asString,
  bytearray: asString,
};

/**
 * By a short name, or that of Kafka's decoder or deserializer class: `integer`,
 * `org.apache.kafka.common.serialization.IntegerDeserializer`, `kafka.serializer.LongDecoder`.
 * Failure if there is none.
 */
export function contentText(name: string): ContentText {
  const short = decoderName(name);
  const found = Object.hasOwn(TEXTS, short) ? TEXTS[short] : undefined;
  if (found !== undefined) return found;
  throw new Failure(`Unknown decoder ${name}: use ${Object.keys(TEXTS).join(", ")}`);
}

/** The short name of a decoder or deserializer class. */
export function decoderName(name: string): string {
  return name.replace(/^.*\./, "").replace(/(Deserializer|Decoder)$/, "").toLowerCase();
}
