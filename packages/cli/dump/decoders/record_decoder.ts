// Records as text: by the kind of log they are from, or by decoders for keys and values.

import { isUtf8 } from "node:buffer";
import { asString, type ContentText } from "../../console/content_text.ts";

export interface DecodableRecord {
  readonly offset: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}

/** Undefined: it is not shown. */
export interface DecodedRecord {
  readonly key?: string | undefined;
  readonly keyEncoding?: "hex";
  readonly payload?: string | undefined;
  readonly payloadEncoding?: "hex";
}

export type RecordDecoder = (record: DecodableRecord) => DecodedRecord;

/** For logs of applications. In JSON, a string that is not UTF-8 is hex, as in `consume --json`. */
export function contentDecoder(
  key: ContentText,
  value: ContentText,
  isJson = false,
): RecordDecoder {
  const decode = (name: "key" | "payload", bytes: Uint8Array | null, text: ContentText) => {
    if (bytes === null) return {};
    if (!isJson || text !== asString || isUtf8(bytes)) return { [name]: text(bytes) };
    return { [name]: bytes.toHex(), [`${name}Encoding`]: "hex" };
  };
  return (record) => ({
    ...decode("key", record.key, key),
    ...decode("payload", record.value, value),
  });
}
