// How keys and values become bytes, and bytes keys and values.

import type { RecordHeader } from "@odradek/protocol/records/record";
import { wrongArgument } from "../settings.ts";
import { builtInDecoder, textualDecoder } from "./built_in.ts";
import type { Content } from "./content.ts";
import { isPromise } from "./is_promise.ts";
import { parseJson } from "./json_numbers.ts";
import { checkRestored, isPlainJson, printJson } from "./json_values.ts";
import { checked, type SchemaWithInput, type StandardSchema } from "./standard_schema.ts";

/** Context for a serde: which key or value it is converting. */
export interface SerdeContext {
  readonly topic: string;
  /** True for a key, false for a value. */
  readonly isKey: boolean;
  readonly headers: readonly RecordHeader[];
  /**
   * Present only in `encode`. Replaces the record's headers of this name, or removes them if
   * `value` is undefined. The application's own array is not changed.
   */
  setHeader?(key: string, value: Content | undefined): void;
}

/**
 * A serializer and deserializer for keys or values of one type. Both methods may return a promise,
 * for example to query a schema registry. Neither is called for a null key or a tombstone. `Input`
 * is the type that producers pass, if it is wider than the type that consumers get.
 */
export interface Serde<T, Input = T> {
  encode(value: Input, about: SerdeContext): Content | Promise<Content>;
  /**
   * `bytes` is a Buffer that shares memory with the fetch response. Throw RetriableSerdeError if
   * the record may be valid but cannot be deserialized now.
   */
  decode(bytes: Uint8Array, about: SerdeContext): T | Promise<T>;
  /**
   * Rejects while a dependency of `decode` is unavailable. A queue retries it before its first
   * fetch, so that a restart during an outage uses no deliveries.
   */
  ready?(): Promise<void>;
}

/** UTF-8 strings. A record with invalid bytes, or with half of a surrogate pair, fails. */
export const text: Serde<string> = {
  encode: (value) => value,
  decode: textualDecoder((value) => value),
};

/** Raw bytes, unchanged. */
export const bytes: Serde<Uint8Array> = {
  encode: (value) => value,
  decode: builtInDecoder((value) => value),
};

/**
 * A JSON serde without validation: values have type `T` only if producers respect it. It rejects a
 * value that JSON does not keep, such as a Date or NaN. An integer that a number would round is
 * read as a bigint.
 */
export function json<T = unknown>(): Serde<T>;
/**
 * A JSON serde that validates with a schema, such as one from Zod, Valibot or ArkType. Consumers
 * get the schema's output. Producers validate too, so they write nothing that cannot be read. Both
 * fail with SchemaMismatch. Producers may also pass the schema's input, and so omit defaults.
 */
export function json<T, Input>(
  schema: StandardSchema<T> & SchemaWithInput<Input>,
): Serde<T, unknown extends Input ? T : T | Input>;
export function json<T>(schema: StandardSchema<T>): Serde<T>;
export function json<T>(schema?: StandardSchema<T>): Serde<T> {
  if (schema === undefined) {
    return { encode: encodeJson, decode: textualDecoder(parseJson as (text: string) => T) };
  }
  if (typeof schema?.["~standard"]?.validate !== "function") {
    throw wrongArgument("schema", schema, "a Standard Schema, such as one of Zod or Valibot");
  }
  return {
    encode: (value) => {
      const isPlain = isPlainJson(value);
      const content = isPlain ? JSON.stringify(value) : printJson(value);
      const finish = (restored: T): string => {
        if (!isPlain) checkRestored(value, restored);
        return content;
      };
      const read = checked(parseJson(content), schema);
      return isPromise(read) ? read.then(finish) : finish(read);
    },
    decode: textualDecoder((value) => checked(parseJson(value), schema)),
  };
}

function encodeJson(value: unknown): string {
  if (isPlainJson(value)) return typeof value === "number" ? `${value}` : JSON.stringify(value);
  const content = printJson(value);
  checkRestored(value, parseJson(content));
  return content;
}
