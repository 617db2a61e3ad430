// Parses JSON without changing a number. An integer that a number would round becomes a bigint.

/** A number, or a string to skip. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.eE+-]*)/g;
/** An integer part of 16 digits, or 18 significant digits. */
const LONG_NUMBER = /(?:^|[\s:,[])-?(?:\d{16}|[1-9][\d.]{18}|0\.0*[1-9]\d{17}|0\.0{200})/;
const LONG_EXPONENT = /\d[eE][-+\d]\d\d+(?![\w"-])/;
const INTEGER = /^(-?\d+)(?:\.0+)?$/;
/** A double holds every decimal with fewer digits. */
const LONG_DIGITS = 16;
/** Other languages print a double with this many digits, and do not agree on the last one. */
const DOUBLE_DIGITS = 17;
/** The limit of `toExponential`. */
const PRINTED_DIGITS_MAX = 101;
const NORMAL_MIN = 2 ** -1022;

/** Throws SyntaxError, or RangeError for a number that has no exact value in JavaScript. */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (!checkJsonNumbers(text)) return value;
  return JSON.parse(text, (_, member: unknown, context?: { source?: string }) =>
    typeof member === "number" ? (bigintOf(context?.source ?? "") ?? member) : member,
  );
}

/** Takes valid JSON, and throws like `parseJson`. Returns whether a number needs a bigint. */
export function checkJsonNumbers(text: string): boolean {
  if (!(hasLongDigits(text) && LONG_NUMBER.test(text)) && !LONG_EXPONENT.test(text)) return false;
  let hasBigint = false;
  for (const { 1: source, index } of text.matchAll(TOKEN)) {
    if (source === undefined) continue;
    if (bigintOf(source) !== undefined) hasBigint = true;
    else if (!isDouble(source)) {
      const what = `The JSON number at position ${index} exceeds the digits or range of a double`;
      throw new RangeError(`${what}. Write it as a string, or read it with a custom serde`);
    }
  }
  return hasBigint;
}

/** An integer with the digits that JavaScript prints for a number, such as 10^20, is a number. */
function bigintOf(source: string): bigint | undefined {
  const digits = source.length < LONG_DIGITS ? undefined : INTEGER.exec(source)?.[1];
  const value = Number(digits);
  const isRounded = Number.isFinite(value) && value !== 0 && digits !== `${value}`;
  return isRounded ? BigInt(digits as string) : undefined;
}

/** Whether the text is a double, printed with any number of digits. */
function isDouble(source: string): boolean {
  const value = Math.abs(Number(source));
  if (value === Number.POSITIVE_INFINITY) return false;
  if (value >= NORMAL_MIN && source.length <= DOUBLE_DIGITS) return true;
  const digits = significantDigits(source);
  if (digits === "" || (value >= NORMAL_MIN && digits.length <= DOUBLE_DIGITS)) return true;
  if (digits.length > PRINTED_DIGITS_MAX) return false;
  return digits === significantDigits(value.toExponential(digits.length - 1));
}

function significantDigits(source: string): string {
  const digits = source.replace(/[eE].*/, "").replace(/[-.]/g, "");
  return /[1-9](?:\d*[1-9])?/.exec(digits)?.[0] ?? "";
}

/** Counts the decimal point too. It reads only every 16th character of most texts. */
function hasLongDigits(text: string): boolean {
  for (let at = LONG_DIGITS - 1, count = 0; at < text.length;) {
    const code = text.charCodeAt(at - count);
    if (code < 0x2e || code > 0x39) {
      at += LONG_DIGITS - count;
      count = 0;
    } else if (++count === LONG_DIGITS) return true;
  }
  return false;
}
