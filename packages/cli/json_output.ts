// Prints a large JSON document in parts. As one string, it would be copied three times.

import type { Terminal } from "./terminal.ts";

const ELEMENTS_PER_WRITE = 100;
/** Output that a pipe has not accepted stays in memory. */
const WRITES_PER_FLUSH = 200;

/** Prints the same line as `JSON.stringify`. */
export async function printJson(terminal: Terminal, document: object): Promise<void> {
  let writes = 0;
  for (const part of partsOf(document)) {
    terminal.write(part);
    if (++writes % WRITES_PER_FLUSH === 0) await terminal.flush();
  }
  terminal.write("\n");
}

function* partsOf(value: unknown): Generator<string> {
  if (Array.isArray(value)) {
    yield "[";
    for (let i = 0; i < value.length; i += ELEMENTS_PER_WRITE) {
      if (i > 0) yield ",";
      yield JSON.stringify(value.slice(i, i + ELEMENTS_PER_WRITE)).slice(1, -1);
    }
    yield "]";
  } else if (typeof value === "object" && value !== null && !("toJSON" in value)) {
    const fields = Object.entries(value).filter(
      ([, field]) => field !== undefined && typeof field !== "function",
    );
    yield "{";
    for (const [i, [key, field]] of fields.entries()) {
      yield `${i > 0 ? "," : ""}${JSON.stringify(key)}:`;
      yield* partsOf(field);
    }
    yield "}";
  } else yield JSON.stringify(value);
}
