// What a producer does with a value that a consumer would not get back unchanged.

export interface UnknownPropertyOptions {
  /** For a property that is not in the schema. "ignore" omits it. Default: "error". */
  readonly unknownProperties?: "error" | "ignore";
}

export const WELL_FORMED = "a string without half of a surrogate pair (use toWellFormed)";

/** One serde's policy for properties that its schema lacks. */
export class Losses {
  readonly #ignoresUnknown: boolean;

  constructor(options: UnknownPropertyOptions) {
    this.#ignoresUnknown = options.unknownProperties === "ignore";
  }

  /** The first property that must be rejected. Methods and undefined are not data. */
  unknownOf(value: object, known: { has(name: string): boolean }): string | undefined {
    if (this.#ignoresUnknown) return undefined;
    return Object.keys(value).find(
      (name) =>
        !known.has(name) && !["undefined", "function"].includes(typeof Reflect.get(value, name)),
    );
  }
}

export function noSuchField(typeName: string): string {
  return `${typeName} has no such field. Remove it, or set unknownProperties to "ignore"`;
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

export const FLOAT_PRECISION = "a number that a float holds (use Math.fround, or a double)";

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
