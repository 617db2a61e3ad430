// Wrappers for the serde of a declaration: a check for changed values, and migrations.

import { isDeepStrictEqual } from "node:util";
import type { Serde, SerdeContext } from "@odradek/client";
import { isPromise, isRetriableSerdeError, textParserOf } from "@odradek/client/internal";
import { checkArgument, checkFields, FUNCTION, optional, SERDE } from "./arguments.ts";
import { isJson, structured } from "./structured.ts";

/** Applies the default, and makes a `json()` serde warn once if it does not return a value. */
export function stateSerde<V>(
  name: string,
  serde: Serde<V, never> = structured(),
): Serde<V, never> {
  const parse = textParserOf(serde.decode);
  if (parse === undefined || serde === structured()) return serde;
  let hasWarned = false;
  return {
    ...serde,
    encode(value, context) {
      const content = serde.encode(value, context);
      if (hasWarned || isJson(value) || typeof content !== "string") return content;
      // A schema may convert the value back.
      if (survives(value, parse(content))) return content;
      hasWarned = true;
      const what = `State "${name}" reads back another value than was written`;
      const why = "json() does not keep a Date, Buffer, Map, Set, class, NaN or Infinity";
      process.emitWarning(`${what}: ${why}. Use structured(), which also reads the stored JSON`, {
        type: "OdradekWarning",
        code: "ODRADEK_VALUE_CHANGED",
      });
      return content;
    },
  };
}

/** Tolerates a field that is missing instead of undefined. */
function survives(written: unknown, read: unknown): boolean {
  if (written === read || isJson(written) || isDeepStrictEqual(written, read)) return true;
  if (!written || !read || !["Object", "Array"].includes(written.constructor?.name ?? "Object")) {
    return false;
  }
  return Object.entries(written).every(([name, value]) => survives(value, Object(read)[name]));
}

export interface Migration<Old, V> {
  /** The serde that has written the old values. */
  readonly from: Serde<Old, never>;
  /** Recognizes an old value that the new serde reads without an error. */
  readonly isOld?: (value: NoInfer<Old | V>) => boolean;
  readonly convert: (old: Old) => NoInfer<V>;
}

/** A serde that writes like `serde`, and converts the values of an earlier type when it reads. */
export function migrating<V, Input, Old>(
  serde: Serde<V, Input>,
  migration: Migration<Old, V>,
): Serde<V, Input> {
  checkArgument("serde", serde, SERDE);
  checkFields("migrating()", migration, {
    from: SERDE,
    isOld: optional(FUNCTION),
    convert: FUNCTION,
  });
  const { from, isOld, convert } = migration;
  const decode = (bytes: Uint8Array, context: SerdeContext): V | Promise<V> => {
    const migrate = (error?: unknown): V | Promise<V> => {
      if (isRetriableSerdeError(error)) throw error;
      const old = from.decode(bytes, context);
      return isPromise(old) ? old.then(convert) : convert(old);
    };
    const check = (value: V): V | Promise<V> => (isOld?.(value) ? migrate() : value);
    let value: V | Promise<V>;
    try {
      value = serde.decode(bytes, context);
    } catch (error) {
      return migrate(error);
    }
    return isPromise(value) ? value.then(check, migrate) : check(value);
  };
  return { encode: (value, context) => serde.encode(value, context), decode };
}
