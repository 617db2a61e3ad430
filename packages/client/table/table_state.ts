// The entries of a table: the latest value of each key. Pure.

import { identityOf } from "./key_identity.ts";

export interface TableEntry<K, V> {
  readonly key: K;
  /** Null for a tombstone. */
  readonly value: V | null;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

/** A change of a table's entry. Undefined means that the key is absent. */
export interface TableChange<K, V> {
  readonly key: K;
  readonly value: V | undefined;
  readonly previous: V | undefined;
}

export class TableState<K, V> {
  readonly #entries = new Map<unknown, TableEntry<K, V>>();
  /** Tombstones are kept during the load: an older value may still come from another partition. */
  #isLoading = true;

  get size(): number {
    return this.#entries.size;
  }

  get(key: K): V | undefined {
    return this.#entries.get(identityOf(key))?.value ?? undefined;
  }

  *entries(): Generator<[K, V], undefined> {
    for (const { key, value } of this.#entries.values()) yield [key, value as V];
  }

  /** Returns the change, if there is one. */
  apply(entry: TableEntry<K, V>): TableChange<K, V> | undefined {
    const identity = identityOf(entry.key);
    const old = this.#entries.get(identity);
    // A key moves when partitions are added. Only timestamps order records across partitions.
    const hasMoved = old !== undefined && old.partition !== entry.partition;
    if (hasMoved && old.timestamp > entry.timestamp) return undefined;
    if (entry.value === null && !this.#isLoading) this.#entries.delete(identity);
    else this.#entries.set(identity, entry);
    return changeOf(old, entry);
  }

  endLoad(): void {
    this.#isLoading = false;
    for (const [identity, { value }] of this.#entries) {
      if (value === null) this.#entries.delete(identity);
    }
  }

  /** The changes that turn an earlier state into this one. */
  *changesSince(earlier: TableState<K, V>): Generator<TableChange<K, V>> {
    for (const [identity, old] of earlier.#entries) {
      if (this.#entries.has(identity)) continue;
      yield { key: old.key, value: undefined, previous: old.value ?? undefined };
    }
    for (const [identity, entry] of this.#entries) {
      const old = earlier.#entries.get(identity);
      const isSame =
        old?.partition === entry.partition &&
        old.offset === entry.offset &&
        old.timestamp === entry.timestamp;
      const change = isSame ? undefined : changeOf(old, entry);
      if (change !== undefined) yield change;
    }
  }
}

function changeOf<K, V>(
  old: TableEntry<K, V> | undefined,
  { key, value }: TableEntry<K, V>,
): TableChange<K, V> | undefined {
  const change = { key, value: value ?? undefined, previous: old?.value ?? undefined };
  return change.value === undefined && change.previous === undefined ? undefined : change;
}
