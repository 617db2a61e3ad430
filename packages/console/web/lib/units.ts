// The durations and sizes of forms. Unlike a command, a form rejects a bare number that is
// probably meant as days or GiB.

import * as units from "@odradek/base/texts/units";

const SMALLEST = { ms: "ms", bytes: "B" };
const LIKELY = { ms: "d", bytes: "GiB" };

/** The value of `key` without a unit. Throws if a duration or size is invalid. */
export function withoutUnit(key: string, text: string): string {
  const quantity = units.quantityOf(key);
  const number = text.trim();
  if (quantity === undefined || !isAmbiguous(key, number)) return units.withoutUnit(key, text);
  const examples = `${number} ${LIKELY[quantity]} or ${number} ${SMALLEST[quantity]}`;
  throw new Error(`Invalid ${key} "${number}": add a unit, such as ${examples}`);
}

/** A retention of 7 is meant as days or GiB, but would delete everything. */
function isAmbiguous(key: string, number: string): boolean {
  return /(^|\.)retention\./.test(key) && /^0*[1-9]\d{0,2}$/.test(number);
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
  const quantity = units.quantityOf(key);
  if (quantity !== undefined && isAmbiguous(key, value)) return `${value} ${SMALLEST[quantity]}`;
  return units.withUnit(key, value);
}
