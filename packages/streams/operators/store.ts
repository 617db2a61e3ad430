// A value per key, with an optional time to live.

import type { Serde } from "@odradek/client";
import { OPERATOR, type KeyedState, type StateCodec } from "../engine/state.ts";
import { NEVER, onlyRowOf } from "../storage/row.ts";
import {
  checkArgument,
  checkFields,
  integerFrom,
  NAME,
  optional,
  SERDE,
  storable,
} from "./arguments.ts";

export interface KeyedStoreOptions<K, V> {
  /** The key serde of the topics whose handlers use the store. Default: `text`. */
  readonly key?: Serde<K, never>;
  readonly value: Serde<V, never>;
  /** A value expires this long after its last `set`, in stream time. Default: never. */
  readonly ttlMs?: number;
}

export interface StoreHandle<V> {
  /** Returns a copy: a change takes effect only with `set`. */
  readonly get: () => V | undefined;
  /** Throws Rejected if the record has no key. */
  readonly set: (value: V) => void;
  readonly delete: () => void;
}

export type KeyedStore<K, V> = KeyedState<K, StoreHandle<V>, V | undefined>;

/** Declares a store. The name identifies its changelog, so it must not change. */
export function store<V, K = string>(
  name: string,
  options: KeyedStoreOptions<K, V>,
): KeyedStore<NoInfer<K>, V> {
  checkArgument("store name", name, NAME);
  checkFields("store()", options, {
    key: optional(SERDE),
    value: SERDE,
    ttlMs: optional(integerFrom(1)),
  });
  const { ttlMs = NEVER } = options;
  const operator: KeyedStore<K, V>[typeof OPERATOR] = {
    name,
    kind: "store",
    clock: ttlMs === NEVER ? "none" : "task",
    bind: (step) => ({
      get() {
        const entry =
          step.key === null ? undefined : step.storeOf(operator).get(onlyRowOf(step.key));
        if (entry === undefined) return undefined;
        // The row is deleted only after the record that makes it due.
        const { streamTime } = step.storeOf(operator);
        const isExpired = entry.due <= Math.min(step.timestamp, streamTime);
        return isExpired ? undefined : step.decode(codec, entry.value);
      },
      set(value) {
        storable(value, "argument of set()");
        const rows = step.storeOf(operator);
        const due = rows.streamTime + ttlMs;
        const entry = { value: step.encode(codec, value), timestamp: 0, due, fires: false };
        rows.write(onlyRowOf(step.requireKey(operator)), entry);
      },
      delete() {
        if (step.key !== null) step.storeOf(operator).write(onlyRowOf(step.key), undefined);
      },
    }),
    query: async ([row], decode) => row && (await decode(codec, row.entry.value)),
  };
  const codec: StateCodec<V> = { serde: options.value, origin: operator };
  return { name, key: options.key, [OPERATOR]: operator };
}
