// Integers as spreadsheets write them. A spelling is accepted only if it has one possible meaning.

/** `'5` and `="5"` force a spreadsheet to keep a number as text. */
const AS_TEXT = /^'(.*?)'?$|^="(.*)"$/;
/** A point or comma before three digits marks thousands or decimals, depending on the locale. */
const AMBIGUOUS = /^[1-9]\d{0,2}[.,]\d{3}$/;
const GROUPED = /^[1-9]\d{0,2}([.,'’\p{Zs}])\d{3}(?:\1\d{3})*(?:(?!\1)[.,]0+)?$/u;
const EXPONENT = /^\d+(?:[.,]\d+)?e[+-]?\d+$/i;

/** The value of a cell, from 0 to `max`; or the problem, in words that follow the quoted cell. */
export function spreadsheetInteger(cell: string, max: number): number | string {
  const [, marked, formula] = AS_TEXT.exec(cell.trim()) ?? [];
  const text = (marked ?? formula ?? cell).trim().replace(/^\+/, "");
  if (EXPONENT.test(text)) {
    return "may have lost digits to scientific notation; format the column as text and refill it";
  }
  if (AMBIGUOUS.test(text)) return "is ambiguous; write it without separators or decimals";
  const [, plain] = /^(\d+)(?:[.,]0+)?$/.exec(text) ?? [];
  const [, separator] = GROUPED.exec(text) ?? [];
  const digits = plain ?? (separator && text.replaceAll(separator, "").replace(/[.,]0+$/, ""));
  if (digits === undefined) return "is not an integer of at least 0";
  return Number(digits) <= max ? Number(digits) : `is larger than the limit of ${max}`;
}
