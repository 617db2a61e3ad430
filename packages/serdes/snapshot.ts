// Copies a value that can be encoded only once its schema has arrived. The application may change
// the original as soon as `send` has returned.

import { classOf, isOpaque } from "./losses.ts";

/** Unlike `structuredClone`, it keeps what the getters and `toJSON` of a class return. */
export function snapshot<T>(value: T, copies = new Map<unknown, unknown>()): T {
  if (typeof value !== "object" || value === null) return value;
  if (ArrayBuffer.isView(value)) {
    return (Buffer.isBuffer(value) ? Buffer.from(value) : structuredClone(value)) as T;
  }
  if (copies.has(value)) return copies.get(value) as T;
  if (classOf(value) === "Date") {
    const date = Object.setPrototypeOf(new Date(Number(value)), Object.getPrototypeOf(value));
    return Object.assign(date, value);
  }
  const isMap = classOf(value) === "Map";
  const copy = Array.isArray(value) ? Array(value.length) : isMap ? new Map() : Object.create(null);
  copies.set(value, copy);
  // The encoders must reject the copy of a Set, for example, as they would the original.
  if (!Array.isArray(value) && isOpaque(value)) {
    Object.defineProperty(copy, Symbol.toStringTag, { value: classOf(value) });
  }
  if (isMap) {
    for (const [key, member] of value as unknown as Map<unknown, unknown>) {
      copy.set(key, snapshot(member, copies));
    }
  }
  for (const key of Object.keys(value)) copy[key] = snapshot(Reflect.get(value, key), copies);
  for (const key of isMap ? [] : hiddenProperties(value)) {
    // The copy is shallow, because getters such as `negated` may return new objects forever.
    const outcome = attempt(() => Reflect.get(value, key));
    if (!Object.hasOwn(copy, key)) Object.defineProperty(copy, key, { get: outcome });
  }
  const { toJSON } = value as { toJSON?: unknown };
  if (typeof toJSON === "function") {
    const json: unknown = snapshot(toJSON.call(value), copies);
    Object.defineProperty(copy, "toJSON", { value: () => json });
  }
  return copy;
}

/** Getters of classes, and own properties that may not be enumerable, such as an Error's. */
function* hiddenProperties(value: object): Generator<string> {
  const enumerable = new Set([...Object.keys(value), "toJSON"]);
  yield* Object.getOwnPropertyNames(value).filter((key) => !enumerable.has(key));
  for (let type = Object.getPrototypeOf(value); type !== null; type = Object.getPrototypeOf(type)) {
    for (const [key, { get }] of Object.entries(Object.getOwnPropertyDescriptors(type))) {
      if (get !== undefined && key !== "__proto__") yield key;
    }
  }
}

/** Calls a function now, and returns one that repeats its result or its error. */
function attempt(call: () => unknown): () => unknown {
  try {
    const result = call();
    return () => result;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}
