// Compares decimal numbers by their digits, so that 20.0 equals 20 and 64-bit ids stay exact.

/** The number is `sign * 0.DIGITS * 10 ** exponent`. The digits neither start nor end with 0. */
export interface Decimal {
  readonly sign: number;
  readonly exponent: number;
  readonly digits: string;
}

const DECIMAL = /^([-+]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([-+]?\d{1,9}))?$/i;

/** Undefined if the text is not a number. */
export function parseDecimal(text: string): Decimal | undefined {
  const [found, sign, whole = "", fraction = "", exponent = "0"] = DECIMAL.exec(text.trim()) ?? [];
  if (found === undefined) return undefined;
  const all = whole + fraction;
  const start = all.search(/[1-9]/);
  if (start < 0) return { sign: 0, exponent: 0, digits: "" };
  let end = all.length;
  while (all[end - 1] === "0") end--;
  return {
    sign: sign === "-" ? -1 : 1,
    exponent: Number(exponent) + whole.length - start,
    digits: all.slice(start, end),
  };
}

export function compareStrings(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}

/** Negative if `a` is less than `b`, and positive if it is greater. */
export function compareDecimals(a: Decimal, b: Decimal): number {
  return (
    a.sign - b.sign || a.sign * (a.exponent - b.exponent || compareStrings(a.digits, b.digits))
  );
}
