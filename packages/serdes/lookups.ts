// Values that take a request the first time, and are available without a promise afterwards.

/** A value, or a promise if it is not known yet. */
export type Eventually<T> = T | Promise<T>;

/** Like `then`, but calls `next` at once if the value is known. */
export function andThen<T, U>(
  value: Eventually<T>,
  next: (value: T) => Eventually<U>,
): Eventually<U> {
  return value instanceof Promise ? value.then(next) : next(value);
}

const ENTRIES_MAX = 1000;

/** Concurrent lookups of one key share a request. A failure is not cached. */
export class LookupCache<K, V extends object> {
  readonly #entries = new Map<K, Eventually<V>>();

  /** Whether any lookup has succeeded. */
  get hasValues(): boolean {
    return [...this.#entries.values()].some((entry) => !(entry instanceof Promise));
  }

  get(key: K, load: () => Promise<V>): Eventually<V> {
    return this.#entries.get(key) ?? this.#load(key, load);
  }

  #load(key: K, load: () => Promise<V>): Promise<V> {
    const entries = this.#entries;
    if (entries.size >= ENTRIES_MAX) entries.delete(entries.keys().next().value as K);
    const loading = load();
    entries.set(key, loading);
    loading.then(
      (value) => entries.get(key) === loading && entries.set(key, value),
      () => entries.get(key) === loading && entries.delete(key),
    );
    return loading;
  }
}
