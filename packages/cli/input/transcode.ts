// Converts a stream to UTF-8 if it is UTF-16. Any other stream passes unchanged, so that it may
// contain bytes that are not text.

import { type DetectedEncoding, detectEncoding } from "@odradek/base/texts/decode.mjs";

/** The bytes that `detectEncoding` needs. */
const HEAD_BYTES = 4;
const LINE_FEED = 0x0a;

/**
 * Keeps a byte-order mark, as that of UTF-8. Throws TypeError for UTF-32 and invalid UTF-16.
 * `onGuess` is called if input without a mark is taken for UTF-16.
 */
export async function* transcode(
  input: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  onGuess?: (encoding: string) => void,
): AsyncGenerator<Uint8Array> {
  let head: Uint8Array = new Uint8Array(0);
  let convert: Convert | undefined;
  for await (const chunk of input) {
    if (convert !== undefined) {
      yield convert(chunk, false);
      continue;
    }
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    // A short first line must not wait for more input.
    if (head.length < HEAD_BYTES && !isShortLine(head)) continue;
    const detected = detectEncoding(head, { mayBeBinary: true });
    const { encoding, markBytes } = detected;
    if (encoding !== "utf-8" && markBytes === 0) onGuess?.(encoding.toUpperCase());
    convert = converter(detected);
    yield convert(head, false);
  }
  if (convert !== undefined) yield convert(new Uint8Array(0), true);
  else yield converter(detectEncoding(head, { mayBeBinary: true }))(head, true);
}

/** Removes a UTF-8 byte-order mark from the start. */
export function withoutMark(bytes: Buffer): Buffer {
  const hasMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
  return hasMark ? bytes.subarray(3) : bytes;
}

function isShortLine(head: Uint8Array): boolean {
  return head.at(-1) === LINE_FEED && !head.includes(0);
}

type Convert = (bytes: Uint8Array, isLast: boolean) => Uint8Array;

function converter({ encoding }: DetectedEncoding): Convert {
  if (encoding === "utf-8") return (bytes) => bytes;
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  return (bytes, isLast) => {
    try {
      return Buffer.from(decoder.decode(bytes, { stream: !isLast }));
    } catch (cause) {
      if (!(cause instanceof TypeError)) throw cause;
      const name = encoding.toUpperCase();
      throw new TypeError(`it starts as ${name} but is not valid ${name}; save it as UTF-8`, {
        cause,
      });
    }
  };
}
