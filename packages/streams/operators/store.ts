// A value per key, with an optional time to live.

import type { Serde } from "@odradek/client";
import {
  OPERATOR,
  type KeyedState,
  type Operator,
  type OperatorStep,
  type StateCodec,
} from "../engine/state.ts";
import { NEVER, onlyRowOf, type RowEntry } from "../storage/row.ts";
import {
  checkArgument,
  checkFields,
  integerFrom,
  NAME,
  optional,
  SERDE,
  storable,
} from "./arguments.ts";
import { structured } from "./structured.ts";

export interface KeyedStoreOptions<K, V> {
  /** The key serde of the topics whose handlers use the store. Default: `text`. */
  readonly key?: Serde<K, never>;
  /** Default: `structured()`. */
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
  options: Partial<KeyedStoreOptions<K, V>> = {},
): KeyedStore<NoInfer<K>, V> {
  checkStoreOptions("store()", name, options);
  const { ttlMs = NEVER } = options;
  const operator: KeyedStore<K, V>[typeof OPERATOR] = {
    name,
    kind: "store",
    clock: ttlMs === NEVER ? "none" : "task",
    bind: (step) => ({
      get() {
        const entry =
          step.key === null ? undefined : step.storeOf(operator).get(onlyRowOf(step.key));
        return entry && !isExpired(step, operator, entry)
          ? step.decode(codec, entry.value)
          : undefined;
      },
      set(value) {
        storable(value, "argument of set()");
        const rows = step.storeOf(operator);
        const due = step.dueAfter(operator, ttlMs);
        const entry = { value: step.encode(codec, value), timestamp: 0, due, fires: false };
        rows.write(onlyRowOf(step.requireKey(operator)), entry);
      },
      delete() {
        if (step.key !== null) step.storeOf(operator).write(onlyRowOf(step.key), undefined);
      },
    }),
    query: async ([row], decode) => row && (await decode(codec, row.entry.value)),
  };
  const codec: StateCodec<V> = { serde: options.value ?? structured<V>(), origin: operator };
  return { name, key: options.key, [OPERATOR]: operator };
}

export function checkStoreOptions(
  call: string,
  name: string,
  options: Partial<KeyedStoreOptions<unknown, unknown>>,
): void {
  checkArgument("store name", name, NAME);
  checkFields(call, options, {
    key: optional(SERDE),
    value: optional(SERDE),
    ttlMs: optional(integerFrom(1)),
  });
}

/** A row is deleted only after the record that makes it due. */
export function isExpired(step: OperatorStep, operator: Operator, { due }: RowEntry): boolean {
  return due <= step.timestamp && due <= step.timeOf(operator);
}
