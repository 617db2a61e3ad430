// Serdes may answer at once or later: most answer at once, and then the caller should not wait.

export function isPromise<T>(value: T | Promise<T>): value is Promise<T> {
  // Looking up a property of a string or number is slow.
  if (typeof value !== "object" && typeof value !== "function") return false;
  return typeof (value as Partial<Promise<T>> | null)?.then === "function";
}
