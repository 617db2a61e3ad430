// A list or map per key. Each entry is a row, so a write costs the same at any size.
//
//   row          time                     sequence        value
//   summary      0                        0               SIZE,NEXT_SEQUENCE,TIME,SEQUENCE
//   list entry   its timestamp + 1        order of push   VALUE
//   map entry    1 + 96 bits of the SHA-256 of its name   NAME_AS_JSON newline VALUE

import { hash } from "node:crypto";
import { checkOptions } from "@odradek/client/internal";
import {
  type KeyedState,
  OPERATOR,
  type Operator,
  type OperatorStep,
  type QueryDecoder,
  type StateCodec,
} from "../engine/state.ts";
import { checkTimestamp } from "../engine/input.ts";
import {
  type Binary,
  compareIds,
  NEVER,
  onlyRowOf,
  type RowId,
  type StateRow,
  toBinary,
} from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import { type ArgumentRule, checkArgument, storable } from "./arguments.ts";
import { structured } from "./structured.ts";
import { checkStoreOptions, isExpired, type KeyedStoreOptions } from "./store.ts";

/** The timestamps `[start, end)`. Both default to no limit. */
export interface TimeRange {
  readonly start?: number;
  readonly end?: number;
}

/** Entries are ordered by timestamp, and then by `push`. */
export interface ListHandle<V> {
  /** `timestamp` defaults to that of the record. Throws Rejected if the record has no key. */
  readonly push: (value: V, timestamp?: number) => void;
  /** Removes and returns the first entry. */
  readonly shift: () => V | undefined;
  readonly values: (range?: TimeRange) => V[];
  readonly clear: (range?: TimeRange) => void;
  /** Includes the entries that the current record makes expire. */
  readonly size: () => number;
}

export interface MapHandle<V> {
  readonly get: (name: string) => V | undefined;
  readonly has: (name: string) => boolean;
  /** Throws Rejected if the record has no key. */
  readonly set: (name: string, value: V) => void;
  readonly delete: (name: string) => void;
  /** Sorted by name. */
  readonly entries: () => [name: string, value: V][];
  readonly clear: () => void;
  /** Includes the entries that the current record makes expire. */
  readonly size: () => number;
}

export type KeyedList<K, V> = KeyedState<K, ListHandle<V>, V[]>;
export type KeyedMap<K, V> = KeyedState<K, MapHandle<V>, Map<string, V>>;

/** Declares a list per key. `ttlMs` applies to each entry. */
export function listStore<V, K = string>(
  name: string,
  options: Partial<KeyedStoreOptions<K, V>> = {},
): KeyedList<NoInfer<K>, V> {
  const operator = new Collection(name, "list", options);
  const { codec } = operator;
  const bind = (step: OperatorStep): ListHandle<V> => ({
    push(value, timestamp = step.timestamp) {
      checkTimestamp(timestamp);
      const stored = step.encode(codec, storable(value, "argument of push()"));
      const sequence = operator.summary(step).nextSequence;
      operator.put(step, { key: step.requireKey(operator), time: timestamp + 1, sequence }, stored);
    },
    shift() {
      for (let row = operator.takeFirst(step); row; row = operator.takeFirst(step)) {
        if (!isExpired(step, operator, row.entry)) return step.decode(codec, row.entry.value);
      }
      return undefined;
    },
    values: (range) => operator.rows(step, range).map((row) => step.decode(codec, row.entry.value)),
    clear: (range) => operator.clear(step, range),
    size: () => operator.summary(step).size,
  });
  const query = (rows: readonly StateRow[], decode: QueryDecoder): Promise<V[]> =>
    Promise.all(rows.slice(1).map(({ entry }) => decode(codec, entry.value)));
  return { name, key: options.key, [OPERATOR]: Object.assign(operator, { bind, query }) };
}

/** Declares a map per key, from strings to values. `ttlMs` applies to each entry. */
export function mapStore<V, K = string>(
  name: string,
  options: Partial<KeyedStoreOptions<K, V>> = {},
): KeyedMap<NoInfer<K>, V> {
  const operator = new Collection(name, "map", options);
  const { codec } = operator;
  const find = (step: OperatorStep, field: string): Binary | undefined => {
    const entry = step.key === null ? undefined : step.storeOf(operator).get(idOf(step.key, field));
    return entry === undefined || isExpired(step, operator, entry) ? undefined : entry.value;
  };
  const bind = (step: OperatorStep): MapHandle<V> => ({
    get(field) {
      const stored = find(step, field);
      return stored === undefined ? undefined : step.decode(codec, split(stored)[1]);
    },
    has: (field) => find(step, field) !== undefined,
    set(field, value) {
      const id = idOf(step.requireKey(operator), field);
      const stored = step.encode(codec, storable(value, "argument of set()"));
      operator.put(step, id, `${toBinary(JSON.stringify(field))}\n${stored}`);
    },
    delete(field) {
      if (step.key !== null) operator.remove(step, idOf(step.key, field));
    },
    entries: () =>
      byName(operator.rows(step)).map(([field, value]) => [field, step.decode(codec, value)]),
    clear: () => operator.clear(step),
    size: () => operator.summary(step).size,
  });
  const query = async (
    rows: readonly StateRow[],
    decode: QueryDecoder,
  ): Promise<Map<string, V>> => {
    const map = new Map<string, V>();
    for (const [field, value] of byName(rows.slice(1))) map.set(field, await decode(codec, value));
    return map;
  };
  return { name, key: options.key, [OPERATOR]: Object.assign(operator, { bind, query }) };
}

const ANY_STRING: ArgumentRule = {
  expected: "a string",
  accepts: (one) => typeof one === "string",
};

function idOf(key: Binary, field: string): RowId {
  checkArgument("map entry name", field, ANY_STRING);
  const digest = hash("sha256", JSON.stringify(field));
  const bitsAt = (start: number): number => Number.parseInt(digest.slice(start, start + 12), 16);
  return { key, time: 1 + bitsAt(0), sequence: bitsAt(12) };
}

function split(stored: Binary): [name: string, value: Binary] {
  const end = stored.indexOf("\n");
  return [JSON.parse(`${Buffer.from(stored.slice(0, end), "latin1")}`), stored.slice(end + 1)];
}

function byName(rows: readonly StateRow[]): [name: string, value: Binary][] {
  return rows.map(({ entry }) => split(entry.value)).sort(([a], [b]) => (a < b ? -1 : 1));
}

interface CollectionSummary {
  readonly size: number;
  readonly nextSequence: number;
  /** No entry precedes this id, so `shift` need not pass the deletions that are still cached. */
  readonly first: RowId;
}

/** Keeps the summary of a step's key in line with its entries. */
class Collection<V> implements Operator {
  readonly name: string;
  readonly kind: string;
  readonly clock: Operator["clock"];
  readonly codec: StateCodec<V>;
  readonly #ttlMs: number | undefined;

  constructor(name: string, kind: "list" | "map", options: Partial<KeyedStoreOptions<unknown, V>>) {
    checkStoreOptions(`${kind}Store()`, name, options);
    this.name = name;
    this.kind = kind;
    this.clock = options.ttlMs === undefined ? "none" : "task";
    this.codec = { serde: options.value ?? structured<V>(), origin: this };
    this.#ttlMs = options.ttlMs;
  }

  summary(step: OperatorStep): CollectionSummary {
    const entry = step.key === null ? undefined : step.storeOf(this).get(onlyRowOf(step.key));
    const numbers = entry?.value.split(",").map(Number) ?? [];
    const [size = 0, nextSequence = 0, time = NEVER, sequence = 0] = numbers;
    return { size, nextSequence, first: { key: step.key ?? "", time, sequence } };
  }

  rows(step: OperatorStep, range?: TimeRange): StateRow[] {
    return this.#range(step, range).filter(({ entry }) => !isExpired(step, this, entry));
  }

  put(step: OperatorStep, id: RowId, value: Binary): void {
    const store = step.storeOf(this);
    if (store.get(id) === undefined) {
      const { size, nextSequence, first } = this.summary(step);
      const lowest = compareIds(id, first) < 0 ? id : first;
      writeSummary(store, { size: size + 1, nextSequence: nextSequence + 1, first: lowest });
    }
    store.write(id, { value, timestamp: 0, due: step.dueAfter(this, this.#ttlMs), fires: false });
  }

  takeFirst(step: OperatorStep): StateRow | undefined {
    const { size, nextSequence, first } = this.summary(step);
    const store = step.storeOf(this);
    const [row] = size === 0 ? [] : store.rangeFrom(first, NEVER, 1);
    if (row === undefined) return undefined;
    store.write(row, undefined);
    writeSummary(store, { size: size - 1, nextSequence, first: row });
    return row;
  }

  remove(step: OperatorStep, id: RowId): void {
    if (step.storeOf(this).get(id) === undefined) return;
    step.storeOf(this).write(id, undefined);
    this.#shrink(step, 1);
  }

  clear(step: OperatorStep, range?: TimeRange): void {
    const rows = this.#range(step, range);
    for (const row of rows) step.storeOf(this).write(row, undefined);
    if (rows.length > 0) this.#shrink(step, rows.length);
  }

  expired(step: OperatorStep): void {
    this.#shrink(step, 1);
  }

  #range(step: OperatorStep, range: TimeRange = { start: 0 }): StateRow[] {
    checkOptions(range, RANGE_NAMES);
    checkArgument("range", range, TIME_RANGE);
    const { start = 0, end = NEVER } = range;
    if (step.key === null) return [];
    return step.storeOf(this).range(step.key, Math.max(0, start) + 1, Math.ceil(end));
  }

  #shrink(step: OperatorStep, count: number): void {
    const summary = this.summary(step);
    writeSummary(step.storeOf(this), { ...summary, size: summary.size - count });
  }
}

const RANGE_NAMES = { of: "a time range", known: { start: true, end: true } };

const TIME_RANGE: ArgumentRule = {
  expected: "{ start, end } in epoch ms",
  accepts(range) {
    const bounds = [Object(range).start, Object(range).end].filter((one) => one !== undefined);
    return (
      bounds.length > 0 && bounds.every((one) => typeof one === "number" && !Number.isNaN(one))
    );
  },
};

function writeSummary(store: StorePartition, summary: CollectionSummary): void {
  const { size, nextSequence, first } = summary;
  const value = `${size},${nextSequence},${first.time},${first.sequence}`;
  const entry = { value, timestamp: 0, due: NEVER, fires: false };
  store.write(onlyRowOf(first.key), size === 0 ? undefined : entry);
}
