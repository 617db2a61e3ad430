// `JSON.stringify` and `JSON.parse`, with one warning for each if it changes a value.

/** An integer that may exceed 2^53, or a string to skip. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|(?<![\d.])(\d{16,})(?![\d.eE])/g;
const MAY_BE_ROUNDED = /(?:^|[\s:,[-])\d{16}/;
const MAY_BE_LOSSY = /null|\{\}/;
const LONG_DIGITS = 16;

export class JsonCodec {
  #hasWarnedOfEncoding = false;
  #hasWarnedOfRounding = false;

  /** Throws TypeError for undefined, a bigint or a cycle. */
  readonly stringify = (value: unknown): string => {
    if (typeof value === "number" && Number.isFinite(value)) return `${value}`;
    const text = JSON.stringify(value) as string | undefined;
    if (text === undefined) throw new TypeError(`Cannot serialize type ${typeof value} as JSON`);
    if (!this.#hasWarnedOfEncoding && MAY_BE_LOSSY.test(text) && isLossy(value)) {
      this.#hasWarnedOfEncoding = true;
      warn("writes NaN and Infinity as null, and a Map or Set as {}: convert such values first");
    }
    return text;
  };

  parse(text: string): unknown {
    const value: unknown = JSON.parse(text);
    if (!this.#hasWarnedOfRounding && hasLongDigits(text) && isRounded(text)) {
      this.#hasWarnedOfRounding = true;
      warn("has rounded an integer above 2^53: send it as a string, or use @odradek/serdes");
    }
    return value;
  }
}

function isLossy(value: unknown): boolean {
  if (typeof value === "number") return !Number.isFinite(value);
  if (typeof value !== "object" || value === null || "toJSON" in value) return false;
  if (Array.isArray(value)) return value.some(isLossy);
  if (value instanceof Map || value instanceof Set) return true;
  return Object.values(value).some(isLossy);
}

/** Reads only every 16th character of most texts, which is much faster than a pattern. */
function hasLongDigits(text: string): boolean {
  for (let at = LONG_DIGITS - 1, count = 0; at < text.length;) {
    const code = text.charCodeAt(at - count);
    if (code < 0x30 || code > 0x39) {
      at += LONG_DIGITS - count;
      count = 0;
    } else if (++count === LONG_DIGITS) return true;
  }
  return false;
}

function isRounded(text: string): boolean {
  if (!MAY_BE_ROUNDED.test(text)) return false;
  return text.matchAll(TOKEN).some(([, digits]) => digits && digits !== String(Number(digits)));
}

function warn(what: string): void {
  process.emitWarning(`The json() serde ${what}`, {
    type: "OdradekWarning",
    code: "ODRADEK_VALUE_CHANGED",
  });
}
