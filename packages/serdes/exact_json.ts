// JSON text whose 64-bit integers are not rounded.

interface SourceAccess {
  rawJSON(text: string): unknown;
  parse(
    text: string,
    reviver: (this: object, key: string, value: unknown, context: { source: string }) => unknown,
  ): unknown;
}

/** The access to source text that Node.js 22 has, and TypeScript does not declare. */
export const sourceJson = JSON as unknown as SourceAccess;

/** Like `JSON.parse`, but the digits of an integer that a number cannot hold go to `exact`. */
export function parseExactly(text: string, exact: (digits: string) => unknown = BigInt): unknown {
  return sourceJson.parse(text, (_, value, { source }) =>
    typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d{1,20}$/.test(source)
      ? exact(source)
      : value,
  );
}

/** Like `JSON.stringify`, but keeps bigints and the sign of zero. */
export function stringifyExactly(value: unknown): string {
  return JSON.stringify(value, (_, member: unknown) => {
    if (Object.is(member, -0)) return sourceJson.rawJSON("-0.0");
    return typeof member === "bigint" ? sourceJson.rawJSON(String(member)) : member;
  });
}
