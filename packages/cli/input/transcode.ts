// Converts a stream to UTF-8 if it begins with the byte-order mark of UTF-16. Any other stream
// passes unchanged, so that it may contain bytes that are not text.

import { encodingOf, strictDecoder } from "@odradek/base/texts/decode";

/** Keeps a byte-order mark, as that of UTF-8. Throws TypeError for invalid UTF-16. */
export async function* transcode(
  input: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let head: Uint8Array = new Uint8Array(0);
  let convert: Convert | undefined;
  for await (const chunk of input) {
    if (convert !== undefined) {
      yield convert(chunk, false);
      continue;
    }
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    // Only half a mark waits for more input.
    if (head.length < 2 && head.every((byte) => byte >= 0xfe)) continue;
    convert = converter(head);
    yield convert(head, false);
  }
  yield convert === undefined ? head : convert(new Uint8Array(0), true);
}

/** Removes a UTF-8 byte-order mark from the start. */
export function withoutMark(bytes: Buffer): Buffer {
  const hasMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
  return hasMark ? bytes.subarray(3) : bytes;
}

type Convert = (bytes: Uint8Array, isLast: boolean) => Uint8Array;

function converter(head: Uint8Array): Convert {
  const encoding = encodingOf(head);
  if (encoding === "utf-8") return (bytes) => bytes;
  const decode = strictDecoder(encoding);
  return (bytes, isLast) => Buffer.from(decode(bytes, isLast));
}
