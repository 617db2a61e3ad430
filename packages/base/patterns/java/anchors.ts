// Java's `.` and its zero-width assertions as JavaScript. The translation has no flag but `v`, so
// `^` and `$` in it always mean the start and the end of the input.

import { UNICODE_WORD } from "./properties.ts";
import type { Scanner } from "./scanner.ts";

type Flags = Pick<Scanner, "has">;

const TERMINATORS = "\\n\\r\\x85\\u2028\\u2029";
const NOT_INSIDE_CRLF = "(?!(?<=\\r)\\n)";

export const LINE_BREAK = "(?:\\r\\n|[\\n-\\r\\x85\\u2028\\u2029])";

export function dot(flags: Flags): string {
  if (flags.has("s")) return "\\p{Any}";
  return flags.has("d") ? "[^\\n]" : `[^${TERMINATORS}]`;
}

/** `^`. With the flag `m` it never matches at the end, not even of an empty input. */
export function lineStart(flags: Flags): string {
  if (!flags.has("m")) return "^";
  return flags.has("d") ? "(?<=^|\\n)(?!$)" : `(?<=^|[${TERMINATORS}])${NOT_INSIDE_CRLF}(?!$)`;
}

/** `$`. */
export function lineEnd(flags: Flags): string {
  if (!flags.has("m")) return lastLineEnd(flags);
  return flags.has("d") ? "(?=\\n|$)" : `(?=[${TERMINATORS}]|$)${NOT_INSIDE_CRLF}`;
}

/** `\Z`: the end, or before a final line terminator. */
export function lastLineEnd(flags: Flags): string {
  return flags.has("d") ? "(?=\\n?$)" : `(?=(?:\\r\\n|[${TERMINATORS}])?$)${NOT_INSIDE_CRLF}`;
}

/**
 * `\b`, or `\B`, as since Java 19: a word character is `\w`, or a combining mark on a letter or
 * digit. Java 17 also counts letters and digits outside of ASCII.
 */
export function wordBoundary(flags: Flags, isNegative: boolean): string {
  const members = flags.has("U") ? UNICODE_WORD : "\\w";
  const word = `(?:[${members}]|\\p{Mn}(?<=[\\p{L}\\p{Nd}]\\p{Mn}+))`;
  const boundary = `(?<=${word})(?!${word})|(?<!${word})(?=${word})`;
  return isNegative ? `(?!${boundary})` : `(?:${boundary})`;
}
