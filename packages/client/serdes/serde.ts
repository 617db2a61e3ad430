// How keys and values become bytes, and bytes keys and values.

import type { RecordHeader } from "@odradek/protocol/records/record";
import { wrongArgument } from "../settings.ts";
import type { Content } from "./content.ts";
import { isPromise } from "./is_promise.ts";
import { checked, type StandardSchema } from "./standard_schema.ts";

/** What a serde is told of the record whose key or value it converts. */
export interface SerdeContext {
  readonly topic: string;
  /** Whether it converts a key; false: a value. */
  readonly isKey: boolean;
  readonly headers: readonly RecordHeader[];
}

/**
 * Converts keys or values of one type. Both methods may answer with a promise, as those do that ask
 * a schema registry. Neither is called for null, which is no key, or a tombstone.
 */
export interface Serde<T> {
  encode(value: T, about: SerdeContext): Content | Promise<Content>;
  decode(bytes: Uint8Array, about: SerdeContext): T | Promise<T>;
}

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** UTF-8. Bytes that are none read as U+FFFD. */
export const text: Serde<string> = {
  encode: (value) => value,
  decode: (bytes) => utf8.decode(bytes),
};

/** Bytes as they are. */
export const bytes: Serde<Uint8Array> = {
  encode: (value) => value,
  decode: (value) => value,
};

/** JSON. What it reads is of type `T` only if its writers keep to that. */
export function json<T = unknown>(): Serde<T>;
/**
 * JSON whose values fit a schema, such as one of Zod, Valibot or ArkType. Reading gives what the
 * schema makes of the JSON. Writing checks the same, so that nothing is written that could not be
 * read. Both fail with SchemaMismatch.
 */
export function json<T>(schema: StandardSchema<T>): Serde<T>;
export function json<T>(schema?: StandardSchema<T>): Serde<T> {
  if (schema === undefined) {
    return { encode: textOf, decode: (value) => JSON.parse(utf8.decode(value)) as T };
  }
  if (typeof schema?.["~standard"]?.validate !== "function") {
    throw wrongArgument("schema", schema, "a Standard Schema, such as one of Zod or Valibot");
  }
  return {
    encode: (value) => {
      const content = textOf(value);
      const read = checked(JSON.parse(content), schema);
      return isPromise(read) ? read.then(() => content) : content;
    },
    decode: (value) => checked(JSON.parse(utf8.decode(value)), schema),
  };
}

function textOf(value: unknown): string {
  const content = JSON.stringify(value) as string | undefined;
  if (content === undefined) throw new TypeError(`Cannot serialize type ${typeof value} as JSON`);
  return content;
}
