// What a producer does with a value that a consumer would not get back unchanged.

import { quoted } from "@odradek/schemas/invalid_schema";
import type { SerdeWarning, SerdeWarningListener } from "./warning.ts";

export interface UnknownPropertyOptions {
  /** For a property that is not in the schema, and so is not written. Default: "warn". */
  readonly unknownProperties?: "warn" | "error" | "ignore";
}

export const WELL_FORMED = "a string without half of a surrogate pair (use toWellFormed)";

/** One serde's policy. It warns once for each record type, and once for each kind of change. */
export class Losses {
  readonly rejectsUnknown: boolean;
  readonly #ignoresUnknown: boolean;
  readonly #onWarning: SerdeWarningListener;
  readonly #warned = new Set<string>();

  constructor(options: UnknownPropertyOptions, onWarning: SerdeWarningListener) {
    this.rejectsUnknown = options.unknownProperties === "error";
    this.#ignoresUnknown = options.unknownProperties === "ignore";
    this.#onWarning = onWarning;
  }

  /** The properties of an object that must be reported. Methods and undefined are not data. */
  unknownOf(value: object, typeName: string, known: { has(name: string): boolean }): string[] {
    if (this.#ignoresUnknown || this.#warned.has(typeName)) return [];
    return Object.keys(value).filter(
      (name) =>
        !known.has(name) && !["undefined", "function"].includes(typeof Reflect.get(value, name)),
    );
  }

  warnOfUnknown(typeName: string, names: readonly string[]): void {
    const problem = `${typeName} has no field ${names.slice(0, 10).map(quoted).join(", ")}`;
    const remedy = `Correct the name, or set the serde's unknownProperties to "ignore" or "error"`;
    const message = `${problem}; such properties are not written. ${remedy}`;
    this.#warnOnce(typeName, { code: "ODRADEK_UNKNOWN_PROPERTY", message });
  }

  /** `expected` must not depend on the value. */
  warnOfChange(expected: string): void {
    const message = `A value was changed when it was serialized: expected ${expected}`;
    this.#warnOnce(message, { code: "ODRADEK_VALUE_CHANGED", message });
  }

  /** `problem` must not depend on the value. */
  warnOfReading(problem: string): void {
    const message = `The reader's schema changes a value: ${problem}`;
    this.#warnOnce(message, { code: "ODRADEK_VALUE_CHANGED", message });
  }

  #warnOnce(key: string, warning: SerdeWarning): void {
    if (this.#warned.size < this.#warned.add(key).size) this.#onWarning(warning);
  }
}

/** Such as "Object", "Map" or "Date". Unlike `instanceof`, it works in a test runner's sandbox. */
export function classOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

const OPAQUE_CLASSES = /^(Date|(Weak)?(Map|Set)|Promise|String|\w+Array)$/;

/**
 * Whether an object keeps its content elsewhere than in properties, as a Map or a Date does. One
 * with getters for some of the `fields`, such as an Error or a URL, does not count.
 */
export function isOpaque(value: object, fields: Iterable<string> = []): boolean {
  if (Object.getPrototypeOf(value) === Object.prototype) return false;
  const name = classOf(value);
  if (name === "Object") return false;
  if (OPAQUE_CLASSES.test(name)) return true;
  return Object.keys(value).length === 0 && ![...fields].some((field) => field in value);
}

export const FLOAT_PRECISION = "a number that a float holds; use a double for more precision";

/** A float rounds most fractions, as its users expect. They do not expect another integer, or 0. */
export function isDistortedAsFloat(value: number): boolean {
  const stored = Math.fround(value);
  return stored !== value && (stored === 0 || Number.isInteger(value));
}

/** Strings and the content of objects are not shown, because error messages end up in logs. */
export function describeValue(value: unknown): string {
  if (value === undefined) return "nothing";
  if (value === null || ["boolean", "number", "bigint"].includes(typeof value)) return `${value}`;
  if (typeof value !== "object") return typeof value;
  const name = classOf(value);
  return { Object: "object", Array: "array", Uint8Array: "bytes" }[name] ?? name;
}
