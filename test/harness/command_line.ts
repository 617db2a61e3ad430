// What the command lines of scripts have in common.

import { Fault } from "@odradek/base";

/** Nothing can be made of it. */
export function unusable(message: string): Fault {
  return new Fault("configuration", message);
}

/** Undefined if it was not given. Fault "configuration" if it is none, or below `least`. */
export function wholeNumber<T extends string | undefined>(
  flag: string,
  text: T,
  least: number,
): number | (T & undefined) {
  if (text === undefined) return text as T & undefined;
  const number = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (number >= least && number <= Number.MAX_SAFE_INTEGER) return number;
  throw unusable(`${flag} takes a whole number from ${least} on, not "${text}"`);
}
