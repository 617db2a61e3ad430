// The errors of parsing and comparing schemas.

/** A schema is not valid. The message names the field, type or line. */
export class InvalidSchema extends Error {
  override readonly name: string = "InvalidSchema";
}

/** A schema, or a comparison of two, exceeds one of the `Limits`. */
export class SchemaTooComplex extends InvalidSchema {
  override readonly name: string = "SchemaTooComplex";
  readonly limit: "size" | "depth" | "steps";

  constructor(limit: SchemaTooComplex["limit"], message: string) {
    super(message);
    this.limit = limit;
  }
}

/** Runs `parse`, and adds the reference's name to the message of its error. */
export function inReference<T>(name: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (error instanceof InvalidSchema)
      error.message = `Reference ${quoted(name)}: ${error.message}`;
    throw error;
  }
}

const EXCERPT_LENGTH_MAX = 200;

/** Shortens a part of a schema for a message. */
export function excerpt(text: string): string {
  return text.length > EXCERPT_LENGTH_MAX ? `${text.slice(0, EXCERPT_LENGTH_MAX)}…` : text;
}

export function quoted(text: string): string {
  return JSON.stringify(excerpt(text));
}

/** A position in a schema's text, as "line 3, column 7". */
export function positionIn(text: string, offset: number): string {
  const lines = text.slice(0, offset).split(/\r\n?|\n/);
  return `line ${lines.length}, column ${(lines.at(-1) ?? "").length + 1}`;
}
