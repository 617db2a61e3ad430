// Conversions between strings and UTF-8 that fail instead of substituting U+FFFD.

import { Fault } from "@odradek/base";

const lenient = new TextDecoder("utf-8", { ignoreBOM: true });
const strict = new TextDecoder("utf-8", { ignoreBOM: true, fatal: true });

/** Returns undefined if the bytes are not valid UTF-8. */
export function utf8Text(bytes: Uint8Array): string | undefined {
  const text = lenient.decode(bytes);
  if (!text.includes("\ufffd")) return text;
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Throws Fault "configuration" for a string that UTF-8 cannot represent. */
export function checkWellFormed(name: string, text: string): void {
  if (text.isWellFormed()) return;
  const what = `Invalid ${name}: it has half of a surrogate pair, which UTF-8 cannot represent`;
  throw new Fault(
    "configuration",
    `${what}. Cut strings between characters, or use toWellFormed()`,
  );
}
