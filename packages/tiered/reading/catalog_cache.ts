// Caches decoded manifests, pages and indexes by key, and evicts the least recently used. All
// callers share one download, which none of them can cancel. A failure is not cached.

import { droppedObject } from "../failure.ts";

interface Cached {
  readonly value: Promise<unknown>;
  loaded?: unknown;
  /** 0 while it is loading. */
  sizeBytes: number;
}

/** The memory of an entry apart from its value. */
const ENTRY_BYTES = 512;

export class CatalogCache {
  readonly #capacityBytes: number;
  /** In the order of use. */
  readonly #entries = new Map<string, Cached>();
  #sizeBytes = 0;

  constructor(capacityBytes: number) {
    this.#capacityBytes = capacityBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** A key must always be used with the same type of value. */
  get<Value>(
    key: string,
    load: () => Promise<Value>,
    sizeOf: (value: Value) => number,
  ): Promise<Value> {
    const admit = (loaded: Value): Value => {
      if (this.#entries.get(key) !== entry) throw droppedObject(key);
      entry.loaded = loaded;
      this.#admit(entry, ENTRY_BYTES + sizeOf(loaded));
      return loaded;
    };
    const discard = (error: unknown): never => {
      this.invalidate(key, entry.value);
      throw error;
    };
    const known = this.#entries.get(key);
    const entry: Cached = known ?? { value: load().then(admit, discard), sizeBytes: 0 };
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    return entry.value as Promise<Value>;
  }

  /** Undefined unless the value has been loaded. */
  peek<Value>(key: string): Value | undefined {
    return this.#entries.get(key)?.loaded as Value | undefined;
  }

  /** Removes a result of `get`, unless another caller has already replaced it. */
  invalidate(key: string, value: Promise<unknown>): void {
    const entry = this.#entries.get(key);
    if (entry?.value !== value) return;
    this.#entries.delete(key);
    this.#sizeBytes -= entry.sizeBytes;
  }

  dropUnder(prefix: string): void {
    for (const [key, { value }] of this.#entries) {
      if (key.startsWith(prefix)) this.invalidate(key, value);
    }
  }

  /** The new entry stays even if it exceeds the capacity, or every read would download it. */
  #admit(entry: Cached, sizeBytes: number): void {
    entry.sizeBytes = sizeBytes;
    this.#sizeBytes += sizeBytes;
    for (const [otherKey, other] of this.#entries) {
      if (this.#sizeBytes <= this.#capacityBytes) return;
      if (other !== entry && other.sizeBytes > 0) this.invalidate(otherKey, other.value);
    }
  }
}
