// Durations and sizes in flags and config values. A plain number keeps Kafka's unit.

import { reason } from "@odradek/base";
import {
  type Dimension,
  isUnlimited,
  parseQuantity,
  UNIT_NAMES,
  withoutUnit,
} from "@odradek/base/texts/units";
import { InvalidArgumentError } from "commander";
import { Failure } from "../failure.ts";
import { gatherProperty, integer } from "./values.ts";

type Parser<T> = (text: string) => T;

const PLAIN_UNITS = {
  bytes: ["bytes", 1],
  milliseconds: ["ms", 1],
  seconds: ["ms", 1000],
  minutes: ["ms", 60_000],
} as const satisfies Record<string, readonly [Dimension, factor: number]>;

/** Extends the parser of a plain number of `unit` to values such as `7d` or `10GiB`. */
export function withUnits<T>(unit: keyof typeof PLAIN_UNITS, parse: Parser<T>): Parser<T> {
  const [quantity, factor] = PLAIN_UNITS[unit];
  return (text) => {
    if (!/[a-z]\s*$/i.test(text)) return parse(text);
    const value = parseQuantity(quantity, text);
    if (value === undefined) {
      const units = UNIT_NAMES[quantity];
      throw new InvalidArgumentError(`It must be a number of ${unit}, or have a unit: ${units}.`);
    }
    const plain = Number(value) / factor;
    try {
      return parse(String(plain));
    } catch (error) {
      throw new InvalidArgumentError(`That is ${plain} ${unit}. ${reason(error)}`);
    }
  };
}

export const milliseconds = withUnits("milliseconds", integer);
export const byteCount = withUnits("bytes", integer);

/**
 * Converts a config value with a unit to Kafka's number. The broker validates all other values.
 * Throws Failure for an unknown unit.
 */
export function configValue(key: string, text: string): string {
  try {
    const hasUnit = /^\s*-?\d.*[a-z]\s*$/i.test(text);
    return hasUnit || isUnlimited(key, text) ? withoutUnit(key, text) : text;
  } catch (cause) {
    throw new Failure(reason(cause), { cause });
  }
}

/** Parses a repeatable `key=value` flag whose keys are configs. */
export function gatherConfig(
  text: string,
  before: ReadonlyMap<string, string> | undefined,
): Map<string, string> {
  const all = gatherProperty(text, before);
  return new Map(Array.from(all, ([key, value]) => [key, configValue(key, value)]));
}
