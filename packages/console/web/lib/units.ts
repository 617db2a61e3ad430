// Converts durations and sizes such as `7d` or `1.5 GiB` to the numbers that Kafka expects.

export type Quantity = "ms" | "bytes";

/** Largest first. As in the commands, KB and MB are powers of 1,024. */
const UNITS: Record<Quantity, readonly (readonly [text: string, RegExp, factor: bigint])[]> = {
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
const EXAMPLES = { ms: "ms, s, min, h, d or w", bytes: "B, KiB, MiB, GiB or TiB" };
const SMALLEST = { ms: "ms", bytes: "B" };
const LIKELY = { ms: "d", bytes: "GiB" };

/** The unit of a configuration or quota key. */
export function quantityOf(key: string): Quantity | undefined {
  if (key.endsWith(".ms")) return "ms";
  return /(\.bytes|_byte_rate|\.throttled\.rate)$/.test(key) ? "bytes" : undefined;
}

/** The value of `key` without a unit. Throws if a duration or size is invalid. */
export function withoutUnit(key: string, text: string): string {
  const quantity = quantityOf(key);
  if (quantity === undefined) return text;
  if (isRetention(key) && /^\s*(unlimited|infinite|forever)\s*$/i.test(text)) return "-1";
  if (/^\s*-?\d+\s*$/.test(text)) return bareNumber(key, quantity, text.trim());
  // A retention of `3m` that is meant as months would delete nearly everything.
  if (/retention\.ms$/.test(key) && /^\s*[\d.]+\s*m\s*$/.test(text)) {
    throw new Error(`Ambiguous ${key} "${text}": write min for minutes, and months as d`);
  }
  const terms = text.split(/(?<=[a-z])\s*(?=\d)/i);
  return `${terms.reduce((sum, term) => sum + termValue(key, quantity, term), 0n)}`;
}

export function isRetention(key: string): boolean {
  return /^(log\.)?retention\./.test(key);
}

/** A retention of 7 is meant as days or GiB, but would delete everything. */
function isAmbiguous(key: string, number: string): boolean {
  return /(^|\.)retention\./.test(key) && Number(number) > 0 && Number(number) < 1000;
}

function bareNumber(key: string, quantity: Quantity, number: string): string {
  if (!isAmbiguous(key, number)) return number;
  const examples = `${number} ${LIKELY[quantity]} or ${number} ${SMALLEST[quantity]}`;
  throw new Error(`Invalid ${key} "${number}": add a unit, such as ${examples}`);
}

/** One number with its unit; `1 d 12 h` has two. */
function termValue(key: string, quantity: Quantity, text: string): bigint {
  const [, whole = "", fraction = "", unit = ""] =
    /^(\d+)(?:\.(\d+))?\s*([a-z]+)$/i.exec(text.trim()) ?? [];
  const factor = UNITS[quantity].find(([, pattern]) => pattern.test(unit))?.[2];
  if (factor === undefined) {
    const expected = EXAMPLES[quantity] + (isRetention(key) ? ", or -1 for no limit" : "");
    throw new Error(`Invalid ${key} "${text}": expected a number with ${expected}`);
  }
  return (BigInt(whole + fraction) * factor) / 10n ** BigInt(fraction.length);
}

/** The value of a quota, which may be written as it is displayed: `10 MiB/s`, or `50%`. */
export function quotaValue(key: string, text: string): number {
  const suffix = key === "request_percentage" ? /\s*%\s*$/ : /\s*\/s\s*$/;
  const limit = Number(withoutUnit(key, text.replace(suffix, "")));
  if (limit > 0 && limit < Infinity) return limit;
  throw new Error(`Invalid limit "${text}" for ${key}: expected a positive number`);
}

/** The value in the largest unit that represents it exactly. */
export function withUnit(key: string, value: string): string {
  const quantity = quantityOf(key);
  if (quantity === undefined || !/^[1-9]\d*$/.test(value)) return value;
  if (isAmbiguous(key, value)) return `${value} ${SMALLEST[quantity]}`;
  const unit = UNITS[quantity].find(([text, , factor]) => text && BigInt(value) % factor === 0n);
  return unit ? `${BigInt(value) / unit[2]} ${unit[0]}` : value;
}
