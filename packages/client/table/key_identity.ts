// Gives equal keys of a table the same identity in a Map, also if they are objects or bytes. Pure.

/** Begins the identity of every object, and of strings that could be mistaken for one. */
const ESCAPE = "\u0000";

export function identityOf(key: unknown): unknown {
  if (typeof key === "string") return key.startsWith(ESCAPE) ? ESCAPE + canonical(key) : key;
  return typeof key === "object" && key !== null ? ESCAPE + canonical(key) : key;
}

/** The order of properties does not matter, nor do those that are undefined. */
function canonical(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "object" || value === null) return String(value);
  if (ArrayBuffer.isView(value)) {
    return `<${Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString("base64")}>`;
  }
  if (value instanceof Map || value instanceof Set) return `(${[...value].map(canonical).sort()})`;
  if (Array.isArray(value)) return `[${value.map(canonical)}]`;
  // Dates, URLs and decimal types keep their value in internal state.
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON === "function") return `=${JSON.stringify(value)}`;
  const properties = Object.entries(value).filter(([, one]) => one !== undefined);
  return `{${properties.map(canonical).sort()}}`;
}
