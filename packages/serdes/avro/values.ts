// How Avro values look in JavaScript. A union's value stands for itself, unless two of its branches
// would look alike: then it is wrapped, as `{ "shop.Refund": value }`.

import type { AvroType, AvroUnion } from "@odradek/schemas/avro/types";
import type { Losses } from "../losses.ts";
import { type LogicalType, logicalTypeOf } from "./logical_types.ts";

export interface ValueForm {
  /** For values that are JSON: bytes are strings of code points 0 to 255, as is NaN or Infinity. */
  readonly isJson?: boolean;
  /**
   * For a field's default, which is JSON. As in Java, it may have unknown fields, a fixed is padded
   * or cut to its size, and a union takes the first branch that fits.
   */
  readonly isDefault?: boolean;
  /** Decodes every long as a bigint, instead of only those that a number cannot hold. */
  readonly isLongBigint?: boolean;
  readonly hasLogicalTypes?: boolean;
  /** Default: a change is an error, as is an unknown property in JSON. */
  readonly losses?: Losses;
}

/** In JSON, decimals are always converted: as bytes, "12.50" would stand for another amount. */
export function conversionOf(type: AvroType, form: ValueForm): LogicalType | undefined {
  const logical = form.isDefault ? undefined : logicalTypeOf(type);
  const applies = form.hasLogicalTypes || (form.isJson && logical?.family === "decimal");
  if (!applies) return undefined;
  return form.isJson && logical?.family === "decimal" ? withDecimalPoint(logical) : logical;
}

/**
 * Avro's JSON encoding has a decimal's bytes in a string, where "2" is the integer 50. Digits alone
 * could be either, so the text of a decimal always has a point, even with a scale of 0.
 */
function withDecimalPoint(decimal: LogicalType): LogicalType {
  return {
    ...decimal,
    expected: `${decimal.expected}, written with a point as in "12.0" (not as Avro's JSON bytes)`,
    toUnderlying: (text) =>
      typeof text === "string" && text.includes(".")
        ? decimal.toUnderlying(text.replace(/^(-?\d+)\.0$/, "$1"))
        : undefined,
    fromUnderlying(bytes) {
      const text = decimal.fromUnderlying(bytes) as string;
      return text.includes(".") ? text : `${text}.0`;
    },
  };
}

/** For an error message: what the option `logicalTypes` would accept for this type. */
export function conversionHint(type: AvroType, form: ValueForm): string {
  const isOffered = !form.isJson && !form.hasLogicalTypes && type.kind !== "string";
  const logical = isOffered ? logicalTypeOf(type) : undefined;
  if (logical === undefined) return "";
  const meaning = logical.family === "decimal" ? " with the unscaled integer" : "";
  return `${meaning} (or, with the option logicalTypes, ${logical.expected})`;
}

export type Appearance = "null" | "boolean" | "number" | "string" | "bytes" | "array" | "object";

const APPEARANCES: Readonly<Record<AvroType["kind"], Appearance>> = {
  null: "null",
  boolean: "boolean",
  int: "number",
  long: "number",
  float: "number",
  double: "number",
  string: "string",
  enum: "string",
  bytes: "bytes",
  fixed: "bytes",
  array: "array",
  map: "object",
  record: "object",
  union: "object",
};

export function appearanceOfType(type: AvroType, form: ValueForm): Appearance {
  const appearance = APPEARANCES[type.kind];
  return appearance === "bytes" && (form.isJson || conversionOf(type, form))
    ? "string"
    : appearance;
}

export function appearanceOf(value: unknown): Appearance | undefined {
  if (value === null || value === undefined) return "null";
  if (typeof value === "string") return "string";
  if (typeof value === "number" || typeof value === "bigint") return "number";
  if (typeof value === "boolean") return "boolean";
  if (Array.isArray(value)) return "array";
  // Not `instanceof`: test runners have a Uint8Array of their own.
  if (ArrayBuffer.isView(value))
    return (value as Uint8Array).BYTES_PER_ELEMENT === 1 ? "bytes" : undefined;
  return typeof value === "object" ? "object" : undefined;
}

export function isSpelledNumber(value: unknown, { isJson }: ValueForm): boolean {
  return isJson === true && (value === "NaN" || value === "Infinity" || value === "-Infinity");
}

export function isWrapped({ branches }: AvroUnion, form: ValueForm): boolean {
  return new Set(branches.map((branch) => appearanceOfType(branch, form))).size < branches.length;
}

/** The same string as V8 stores it for property names, which it compares by address. */
export function propertyKey(name: string): string {
  return Object.keys({ [name]: 0 })[0] as string;
}

/** A plain assignment to `__proto__` would replace the object's prototype. */
export function setMember(object: Record<string, unknown>, key: string, value: unknown): void {
  if (key !== "__proto__") object[key] = value;
  else
    Object.defineProperty(object, key, {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    });
}
