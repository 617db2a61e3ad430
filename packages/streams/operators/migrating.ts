// A serde that converts the stored values of an earlier type.

import type { Serde, SerdeContext } from "@odradek/client";
import { isPromise, isRetriableSerdeError } from "@odradek/client/internal";
import { checkArgument, checkFields, FUNCTION, optional, SERDE } from "./arguments.ts";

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
