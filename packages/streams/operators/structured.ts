// The default serde of state. A value that JSON represents exactly is stored as JSON. Any other is
// "~" and JSON in which each array begins with a type: ~{"at":["Date",5],"ids":["Set","a"]}

import { Rejected, type Serde } from "@odradek/client";
import { parseJson, textualDecoder } from "@odradek/client/internal";

/** Also ends a cycle. */
const DEPTH_MAX = 200;

const STRUCTURED: Serde<unknown> = {
  encode: (value) => (isJson(value) ? JSON.stringify(value) : `~${JSON.stringify(pack(value, 0))}`),
  decode: textualDecoder((text) =>
    text[0] === "~" ? unpack(JSON.parse(text.slice(1))) : parseJson(text),
  ),
};

/**
 * A serde that returns what it was given: JSON's types, undefined, all numbers, bigint, Date, Map,
 * Set, Buffer and Uint8Array. It throws Rejected for anything else, and reads what `json()` wrote.
 */
export function structured<T = unknown>(): Serde<T> {
  return STRUCTURED as Serde<T>;
}

/** Compares names, because Jest gives tests their own built-in classes. */
function typeOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return typeof value;
  return Object.getPrototypeOf(value)?.constructor?.name ?? "dictionary";
}

function isJsonPrimitive(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  return typeof value === "string" || typeof value === "boolean" || value === null;
}

/** Whether JSON represents the value exactly. */
export function isJson(value: unknown, depth = 0): boolean {
  if (isJsonPrimitive(value)) return true;
  const type = typeOf(value);
  if (depth > DEPTH_MAX || (type !== "Array" && type !== "Object")) return false;
  for (const item of Array.isArray(value) ? value : Object.values(value as object)) {
    if (!isJson(item, depth + 1)) return false;
  }
  return true;
}

function pack(value: unknown, depth: number): unknown {
  if (isJsonPrimitive(value)) return value;
  if (depth > DEPTH_MAX)
    throw new Rejected(`the value is cyclic, or over ${DEPTH_MAX} levels deep`);
  const inner = (item: unknown): unknown => pack(item, depth + 1);
  const type = typeOf(value);
  switch (type) {
    case "undefined":
      return [type];
    case "number":
    case "bigint":
      return [type, Object.is(value, -0) ? "-0" : `${value}`];
    case "Date":
      return [type, inner((value as Date).getTime())];
    case "Buffer":
    case "Uint8Array":
      return [type, Buffer.from(value as Uint8Array).toString("base64")];
    case "Array":
    case "Set":
    case "Map":
      return [type, ...Array.from(value as Iterable<unknown>, inner)];
    case "dictionary":
      return [type, mapValues(value as object, inner)];
    case "Object":
      return mapValues(value as object, inner);
    default:
      throw new Rejected(
        `structured() cannot store type ${type}. Convert it, or use another serde`,
      );
  }
}

function unpack(packed: unknown): unknown {
  if (typeof packed !== "object" || packed === null) return packed;
  if (!Array.isArray(packed)) return mapValues(packed, unpack);
  const [type, ...items] = packed.map(unpack);
  switch (type) {
    case "undefined":
      return undefined;
    case "number":
      return Number(items[0]);
    case "bigint":
      return BigInt(items[0] as string);
    case "Date":
      return new Date(items[0] as number);
    case "Buffer":
      return Buffer.from(items[0] as string, "base64");
    case "Uint8Array":
      return new Uint8Array(Buffer.from(items[0] as string, "base64"));
    case "Array":
      return items;
    case "Set":
      return new Set(items);
    case "Map":
      return new Map(items as [unknown, unknown][]);
    case "dictionary":
      return Object.setPrototypeOf(items[0], null);
    default:
      throw new Error(`structured() does not know type ${type}. Upgrade @odradek/streams`);
  }
}

function mapValues(object: object, convert: (value: unknown) => unknown): object {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, convert(value)]));
}
