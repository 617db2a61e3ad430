// Distinguishes iterables that `sendAll` reads at once from those that it reads lazily.

/** Whether the iterable holds all its records already, as an array or a Set does. */
export function isCollection(records: object): boolean {
  const { length, size } = records as { readonly length?: unknown; readonly size?: unknown };
  return typeof (length ?? size) === "number";
}
