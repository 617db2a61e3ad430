// Codecs for extension state. They validate what they decode: Kafka and older releases let clients
// write these configs, and a newer release may have changed a format.

import { isUuid, type Uuid } from "@odradek/base";

export type DecodedState<Value> =
  { readonly ok: true; readonly value: Value } | { readonly ok: false; readonly problem: string };

export interface ValueCodec<Value> {
  /** `version` is the newest format that this release reads. A problem never quotes the text. */
  decode(text: string, version: number): DecodedState<Value>;
  encode(value: Value): string;
}

/** Returns the path of the first invalid part of a JSON value; undefined if it is valid. */
export type JsonShape = (value: unknown, path: string) => string | undefined;

export function matching(isValid: (value: unknown) => boolean): JsonShape {
  return (value, path) => (isValid(value) ? undefined : path);
}

export const string: JsonShape = matching((value) => typeof value === "string");
export const number: JsonShape = matching((value) => typeof value === "number");
export const boolean: JsonShape = matching((value) => typeof value === "boolean");
export const uuid: JsonShape = matching((value) => typeof value === "string" && isUuid(value));

export function arrayOf(element: JsonShape): JsonShape {
  return (value, path) =>
    Array.isArray(value)
      ? value.map((one, i) => element(one, `${path}[${i}]`)).find(Boolean)
      : path;
}

/** Other fields are allowed and preserved, so adding an optional field needs no new version. */
export function objectOf<Value>(fields: Record<keyof Value, JsonShape>): JsonShape {
  return (value, path) => {
    if (!isObject(value)) return path;
    return Object.entries<JsonShape>(fields)
      .map(([name, shape]) => shape(value[name], `${path}.${name}`))
      .find(Boolean);
  };
}

/** From version 2 on, a value is an object with the field `version`. */
export function jsonCodec<Value>(shape: JsonShape): ValueCodec<Value> {
  return {
    encode: (value) => JSON.stringify(value),
    decode(text, version) {
      let value: unknown;
      try {
        value = JSON.parse(text);
      } catch {
        return failure("it is not JSON");
      }
      const stored = isObject(value) ? (value.version ?? 1) : 1;
      if (typeof stored !== "number") return failure("its version is not a number");
      if (stored > version) {
        return failure(`it has version ${stored}, and this release reads up to ${version}`);
      }
      const path = shape(value, "value");
      if (path !== undefined) return failure(`${path} is missing or invalid`);
      return { ok: true, value: value as Value };
    },
  };
}

/** A comma-separated list. `parse` returns undefined for an entry that is not as `expected`. */
export function listCodec<Entry>(
  expected: string,
  parse: (entry: string) => Entry | undefined,
  format: (entry: Entry) => string = String,
): ValueCodec<readonly Entry[]> {
  return {
    encode: (entries) => entries.map(format).join(","),
    decode(text) {
      const value: Entry[] = [];
      for (const part of text.trim() === "" ? [] : text.split(",")) {
        const entry = parse(part.trim());
        if (entry === undefined) return failure(`entry ${value.length + 1} is not ${expected}`);
        value.push(entry);
      }
      return { ok: true, value };
    },
  };
}

export const TEXT_CODEC: ValueCodec<string> = {
  encode: (value) => value,
  decode: (value) => ({ ok: true, value }),
};

export const UUID_CODEC: ValueCodec<Uuid> = {
  encode: (value) => value,
  decode: (value) => (isUuid(value) ? { ok: true, value } : failure("it is not a UUID in Base64")),
};

function failure(problem: string): DecodedState<never> {
  return { ok: false, problem };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
