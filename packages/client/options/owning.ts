// Lets an asynchronous call own its arguments, so that the caller may reuse them when it returns.

/** The depth of `[{ replicas: [[1]] }]`. The limit also ends the walk of cyclic values. */
const DEPTH_MAX = 4;

/**
 * Wraps a function so that it receives copies of arrays, plain objects and bytes. If it resolves
 * with a Map, keys that are copies are replaced by the caller's objects.
 */
export function owning<Call extends (...args: never[]) => Promise<unknown>>(call: Call): Call {
  const owned = (...args: never[]): Promise<unknown> => {
    const originals = new Map<unknown, unknown>();
    const copies = args.map((one) => copyOf(one, DEPTH_MAX, originals));
    return call(...(copies as never[])).then((result) => {
      if (!(result instanceof Map)) return result;
      return new Map([...result].map(([key, value]) => [originals.get(key) ?? key, value]));
    });
  };
  return owned as Call;
}

/** Copies an array or a Date. Its elements, such as topics with their serdes, are kept. */
export function ownedValue<T>(value: T): T {
  if (value instanceof Date) return new Date(value) as T;
  return Array.isArray(value) ? ([...value] as T) : value;
}

/** Copies options for an async generator, which reads them only when its loop starts. */
export function ownedOptions<Options extends object>(options: Options): Options {
  // The loop rejects options that are not an object.
  if (typeof options !== "object" || options === null) return options;
  const entries = Object.entries(options).map(([name, value]) => [name, ownedValue(value)]);
  return Object.fromEntries(entries) as Options;
}

function copyOf(value: unknown, depth: number, originals: Map<unknown, unknown>): unknown {
  if (typeof value !== "object" || value === null || depth === 0) return value;
  if (ArrayBuffer.isView(value)) return Uint8Array.from(value as Uint8Array);
  const inner = (one: unknown): unknown => copyOf(one, depth - 1, originals);
  if (Array.isArray(value)) return value.map(inner);
  if (!isPlain(value)) return value;
  const copy = Object.fromEntries(Object.entries(value).map(([key, one]) => [key, inner(one)]));
  originals.set(copy, value);
  return copy;
}

/** Does not compare with `Object.prototype`, which differs between the realms of a test runner. */
function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === null) return true;
  const hasNoParent = Object.getPrototypeOf(prototype) === null;
  return hasNoParent && Object.hasOwn(prototype as object, "hasOwnProperty");
}
