// Converts values to JSON and back without changing them.
//
// JSON has one kind of number. An integer above 2^53 is read as a bigint, unless it has the digits
// that JavaScript prints for a number, as 10^20 has. A bigint can have such digits too. The text
// then ends with a space, which makes every large integer in it a bigint.

import { reason } from "@odradek/base";
import { SchemaMismatch } from "@odradek/client";
import { checkJsonNumbers, utf8Text } from "@odradek/client/internal";
import { InvalidRecord } from "../errors.ts";
import { parseInto, sourceJson } from "../exact_json.ts";
import { describeValue, isOpaque } from "../losses.ts";

export type LargeIntegers = "auto" | "bigint";

/** Ajv cannot validate bigints, so `value` is rounded. `exactMember` restores the integers. */
export interface JsonDocument {
  readonly value: unknown;
  readonly hasBigints: boolean;
  /** Whether any number, or bigint, is above 2^53. */
  readonly hasLargeNumbers: boolean;
}

/** By the object, array or document that holds them, and their key in it. */
const bigints = new WeakMap<object, Map<string, bigint>>();

const MAY_BE_LARGE = /(?:^|[\s:,[])-?(?:\d{16}|[\d.]+[eE]\+?\d{3})/;
const INTEGER = /^(-?\d+)(?:\.0+)?$/;
/** Deeper values, which include cyclic ones, take the slow path. */
const PLAIN_DEPTH_MAX = 64;

/** Throws InvalidRecord if the payload is not UTF-8. */
export function textOf(payload: Uint8Array): string {
  const text = utf8Text(payload);
  if (text === undefined) throw new InvalidRecord("It is not valid UTF-8");
  return text;
}

/** Like `textOf`, but also throws if parsing would round a fraction. */
export function exactTextOf(payload: Uint8Array): string {
  const text = textOf(payload);
  try {
    checkJsonNumbers(text);
  } catch (cause) {
    throw new InvalidRecord(reason(cause), { cause });
  }
  return text;
}

/** Throws SyntaxError, or InvalidRecord for a number above 1.8e308. */
export function parseDocument(
  text: string,
  mode: LargeIntegers,
  { allowsInfinity = false } = {},
): JsonDocument {
  if (!MAY_BE_LARGE.test(text)) {
    return { value: JSON.parse(text), hasBigints: false, hasLargeNumbers: false };
  }
  const isMarked = mode === "bigint" || text.endsWith(" ");
  const document = { value: null as unknown, hasBigints: false, hasLargeNumbers: false };
  parseInto(document, text, (source, holder, name) => {
    const value = Number(source);
    if (!Number.isFinite(value)) {
      if (allowsInfinity) return value;
      throw new InvalidRecord("It has a number above 1.8e308");
    }
    document.hasLargeNumbers = true;
    const digits = INTEGER.exec(source)?.[1];
    if (digits === undefined || (!isMarked && digits === String(value))) return value;
    bigints.getOrInsertComputed(holder, () => new Map()).set(name, BigInt(digits));
    document.hasBigints = true;
    return value;
  });
  return document;
}

/** A copy of a part of a document, with bigints for its large integers. */
export function exactMember(holder: object, key: string | number): unknown {
  const value: unknown = bigints.get(holder)?.get(String(key)) ?? Reflect.get(holder, key);
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((_, index) => exactMember(value, index));
  return Object.fromEntries(Object.keys(value).map((name) => [name, exactMember(value, name)]));
}

export function exactValue(document: JsonDocument): unknown {
  return document.hasBigints ? exactMember(document, "value") : document.value;
}

/** Also writes bigints. Throws SchemaMismatch for what `JSON.stringify` would change. */
export function printDocument(value: unknown, mode: LargeIntegers): string {
  if (isPlain(value, 0)) return JSON.stringify(value);
  let needsMark = false;
  const print = (areIntegersBigints: boolean): string =>
    JSON.stringify(value, function (this: object, key, member: unknown) {
      if (isChanged(this, key, member)) throw mismatchOf(this, key);
      if (typeof member === "bigint") {
        needsMark ||= isLarge(member) && `${Number(member)}` === `${member}`;
        return sourceJson.rawJSON(String(member));
      }
      if (Object.is(member, -0)) return sourceJson.rawJSON("-0");
      const needsExponent = areIntegersBigints && Number.isFinite(member) && isLarge(member);
      return needsExponent ? sourceJson.rawJSON((member as number).toExponential()) : member;
    });
  const text = print(mode === "bigint") as string | undefined;
  if (text === undefined) throw new TypeError(`Cannot serialize type ${typeof value} as JSON`);
  return needsMark ? `${print(true)} ` : text;
}

function isLarge(value: unknown): boolean {
  return Math.abs(Number(value)) > Number.MAX_SAFE_INTEGER;
}

/** A quick test for values that need no replacer, which makes `JSON.stringify` much slower. */
function isPlain(value: unknown, depth: number): boolean {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return true;
  if (typeof value === "number") {
    return Math.abs(value) <= Number.MAX_SAFE_INTEGER && !Object.is(value, -0);
  }
  if (typeof value !== "object" || depth > PLAIN_DEPTH_MAX || "toJSON" in value) return false;
  if (!Array.isArray(value) && isOpaque(value)) return false;
  for (const member of Array.isArray(value) ? value : Object.values(value)) {
    if (!isPlain(member, depth + 1)) return false;
  }
  return true;
}

/** `member` is the result of `toJSON`, if the property has that method. */
function isChanged(holder: object, key: string, member: unknown): boolean {
  switch (typeof member) {
    case "number":
    case "bigint":
      return !Number.isFinite(Number(member));
    case "object":
      if (member === null) return describeValue(Reflect.get(holder, key)) === "Date";
      return !Array.isArray(member) && isOpaque(member);
    case "undefined":
    case "function":
      return Array.isArray(holder);
    default:
      return typeof member === "symbol";
  }
}

function mismatchOf(holder: object, key: string): SchemaMismatch {
  const found = describeValue(Reflect.get(holder, key));
  const message = `expected a value that JSON holds, found ${found}`;
  return new SchemaMismatch([{ message, path: key === "" ? [] : [key] }]);
}
