// Cells of CSV (RFC 4180) that a spreadsheet shows as text.

/**
 * A spreadsheet evaluates a cell that starts with = + - or @. Depending on its locale, a cell also
 * starts after a semicolon, a tab or a line break, whatever the quotes. Apostrophes that the text
 * already has count too, which makes the guard reversible.
 */
const FORMULA = String.raw`(?='*(?:[^\S\t\r\n]|")*[=+\-@＝＋－＠])`;
const LEADING_BREAK = String.raw`(?='*[\t\r\n])`;
const FORMULA_START = new RegExp(String.raw`(?<=^|[;\t\r\n])${FORMULA}|^${LEADING_BREAK}`, "g");
const GUARD = new RegExp(String.raw`(?<=^|[;\t\r\n])'${FORMULA}|^'${LEADING_BREAK}`, "g");

/** Quotes a string, and inserts an apostrophe wherever it could start a formula. */
export function csvCell(text: string): string {
  return `"${text.replace(FORMULA_START, "'").replaceAll('"', '""')}"`;
}

/** Whether `csvCell` would insert an apostrophe. */
export function needsFormulaGuard(text: string): boolean {
  return text.search(FORMULA_START) >= 0;
}

/** Removes the apostrophes of `csvCell` from a parsed cell. */
export function withoutFormulaGuards(cell: string): string {
  return cell.replace(GUARD, "");
}
