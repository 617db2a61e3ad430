// Converts durations and sizes such as `7d` or `1.5 GiB` to the numbers that Kafka expects. The
// console's page loads this file too, so it must import nothing.

export type Dimension = "ms" | "bytes";

/** Largest first. KB and MB are powers of 1,024. A unit without a text is never printed. */
const UNITS: Record<Dimension, readonly (readonly [text: string, RegExp, factor: bigint])[]> = {
  ms: [
    ["", /^(w|weeks?)$/i, 604_800_000n],
    ["d", /^(d|days?)$/i, 86_400_000n],
    ["h", /^(h|hours?)$/i, 3_600_000n],
    // A capital M could mean months.
    ["min", /^(m|[mM]in(ute)?s?)$/, 60_000n],
    ["s", /^(s|sec(ond)?s?)$/i, 1000n],
    ["", /^ms$/i, 1n],
  ],
  bytes: [
    ["TiB", /^t(i?b)?$/i, 1n << 40n],
    ["GiB", /^g(i?b)?$/i, 1n << 30n],
    ["MiB", /^m(i?b)?$/i, 1n << 20n],
    ["KiB", /^k(i?b)?$/i, 1n << 10n],
    ["", /^(b|bytes?)$/i, 1n],
  ],
};

/** The units as an error message lists them. */
export const UNIT_NAMES = { ms: "ms, s, min, h, d or w", bytes: "B, KiB, MiB, GiB or TiB" };

/** The unit of a configuration or quota key. */
export function quantityOf(key: string): Dimension | undefined {
  if (key.endsWith(".ms")) return "ms";
  const isSize = /(\.bytes(\.per\.second)?|\.buffer\.size|_byte_rate|\.throttled\.rate)$/.test(key);
  return isSize ? "bytes" : undefined;
}

/**
 * The milliseconds or bytes of a text such as `1d 12h`, rounded down. Undefined unless every number
 * has a unit of the quantity.
 */
export function parseQuantity(quantity: Dimension, text: string): bigint | undefined {
  let sum = 0n;
  for (const term of text.split(/(?<=[a-z])\s*(?=\d)/i)) {
    const [, whole = "", fraction = "", unit = ""] =
      /^(\d+)(?:\.(\d+))?\s*([a-z]+)$/i.exec(term.trim()) ?? [];
    const factor = UNITS[quantity].find(([, pattern]) => pattern.test(unit))?.[2];
    if (factor === undefined) return undefined;
    sum += (BigInt(whole + fraction) * factor) / 10n ** BigInt(fraction.length);
  }
  return sum;
}

export function isRetention(key: string): boolean {
  return /^(log\.)?retention\./.test(key);
}

/** Whether the text is a word for a retention of -1. */
export function isUnlimited(key: string, text: string): boolean {
  return isRetention(key) && /^\s*(unlimited|infinite|forever)\s*$/i.test(text);
}

/** The value of `key` without a unit. Throws if a duration or size is invalid. */
export function withoutUnit(key: string, text: string): string {
  if (isUnlimited(key, text)) return "-1";
  const quantity = quantityOf(key);
  if (quantity === undefined) return text;
  if (/^\s*-?\d+\s*$/.test(text)) return text.trim();
  const value = parseQuantity(quantity, text);
  // A retention of `3m` that is meant as months would delete nearly everything.
  if (/retention\.ms$/.test(key) && /^\s*[\d.]+\s*m\s*$/.test(text)) {
    throw new Error(`Ambiguous ${key} "${text}": write min for minutes, and months as d`);
  }
  if (value !== undefined) return `${value}`;
  const unlimited = isRetention(key) ? ", or -1 for no limit" : "";
  const expected = UNIT_NAMES[quantity] + unlimited;
  throw new Error(`Invalid ${key} "${text}": expected a number with ${expected}`);
}

/** The value in the largest unit that represents it exactly. */
export function withUnit(key: string, value: string): string {
  const quantity = quantityOf(key);
  if (quantity === undefined || !/^[1-9]\d*$/.test(value)) return value;
  const unit = UNITS[quantity].find(([text, , factor]) => text && BigInt(value) % factor === 0n);
  return unit ? `${BigInt(value) / unit[2]} ${unit[0]}` : value;
}
