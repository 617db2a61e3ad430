// Prints values as JSON, and rejects those that a consumer would not get back.

import { isDeepStrictEqual } from "node:util";
import { asRejected } from "../dispatch/rejected.ts";

/** Deeper values, which include cyclic ones, take the slow path. */
const PLAIN_DEPTH_MAX = 64;

/** TypeScript does not declare `rawJSON`. */
const sourceJson = JSON as unknown as { rawJSON(text: string): unknown };

/** Whether `JSON.stringify` keeps the value. A property that is undefined counts as absent. */
export function isPlainJson(value: unknown, depth = 0): boolean {
  if (typeof value !== "object" || value === null)
    return isPrimitive(value) && !isNegativeZero(value);
  if (depth > PLAIN_DEPTH_MAX || !isContainer(value)) return false;
  if (Array.isArray(value)) {
    for (const item of value) if (!isPlainJson(item, depth + 1)) return false;
    return true;
  }
  for (const name in value) {
    const member = (value as Record<string, unknown>)[name];
    if (member !== undefined && !isPlainJson(member, depth + 1)) return false;
  }
  return true;
}

/** Also prints bigints and -0. Throws TypeError for undefined or a cycle. */
export function printJson(value: unknown): string {
  const text = JSON.stringify(value, (_, member: unknown) => {
    if (isNegativeZero(member)) return sourceJson.rawJSON("-0");
    return typeof member === "bigint" ? sourceJson.rawJSON(`${member}`) : member;
  }) as string | undefined;
  if (text === undefined) throw new TypeError(`Cannot serialize type ${typeof value} as JSON`);
  return text;
}

/**
 * Throws TypeError unless `read` has each part of `written` that is not one of JSON's types. A
 * schema may change the other parts.
 */
export function checkRestored(written: unknown, read: unknown, path = ""): void {
  if (isPrimitive(written)) return;
  if (typeof written === "object" && isContainer(written as object)) {
    const isArray = Array.isArray(written);
    for (const [name, member] of isArray ? written.entries() : Object.entries(written as object)) {
      if (member === undefined && !isArray) continue;
      checkRestored(member, Object(read)[name], path === "" ? `${name}` : `${path}.${name}`);
    }
  } else if (!isSame(written, read)) {
    const what = `JSON does not keep ${describe(written)}${path === "" ? "" : ` at ${path}`}`;
    const remedy =
      "Convert it to a string, a number or a plain object, or pass json() a schema that restores " +
      "it. For streams state, use structured()";
    throw asRejected(new TypeError(`${what}. ${remedy}`));
  }
}

/** `isDeepStrictEqual` ignores inherited properties. */
function isSame(a: unknown, b: unknown): boolean {
  const prototypeOf = (value: unknown): unknown => Object.getPrototypeOf(Object(value));
  return prototypeOf(a) === prototypeOf(b) && isDeepStrictEqual(a, b);
}

function isPrimitive(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  return typeof value === "string" || typeof value === "boolean" || value === null;
}

function isNegativeZero(value: unknown): boolean {
  return Object.is(value, -0);
}

/** Whether it is a plain array or object. Under Jest, those have other prototypes. */
function isContainer(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === Array.prototype) return true;
  if (prototype === null) return true;
  const name = Array.isArray(value) ? "Array" : "Object";
  return Object.hasOwn(prototype, "constructor") && prototype.constructor?.name === name;
}

/** It omits the content, because errors are logged. */
function describe(value: unknown): string {
  if (typeof value === "number" || value === undefined) return `${value}`;
  if (typeof value !== "object") return `the type of this ${typeof value}`;
  return `an instance of ${Object.getPrototypeOf(value).constructor?.name || "a class"}`;
}
