// Quotes input in error messages.

import { onOneLine } from "@odradek/base/texts/one_line";

const LENGTH_MAX = 100;

/** The start of a text, on one line. */
export function excerpt(text: string): string {
  if (text.length <= LENGTH_MAX) return onOneLine(text);
  return `${onOneLine(text.slice(0, LENGTH_MAX).toWellFormed())}…`;
}
