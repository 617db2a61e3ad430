// Reads JSON of files that may have been broken off.

/** Undefined: it is no JSON, or lacks its end. */
export function parsed<T>(text: string | undefined): T | undefined {
  if (text === undefined || text === "") return undefined;
  try {
    return JSON.parse(text) as T;
  } catch {
    return undefined;
  }
}
