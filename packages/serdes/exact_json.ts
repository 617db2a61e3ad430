// JSON text whose 64-bit integers are not rounded.

interface SourceAccess {
  rawJSON(text: string): unknown;
}

/** The access to source text that Node.js has, and TypeScript does not declare. */
export const sourceJson = JSON as unknown as SourceAccess;

/** Like `JSON.parse`, but the digits of an integer that a number cannot hold go to `exact`. */
export function parseExactly(text: string, exact: (digits: string) => unknown = BigInt): unknown {
  const root = { value: null as unknown };
  parseInto(root, text, (source) => (/^-?\d{1,20}$/.test(source) ? exact(source) : Number(source)));
  return root.value;
}

type Holder = Record<string | number, unknown>;

/** The n-th large number is replaced by n times this, which no remaining number can equal. */
const MARKER = 1e16;
const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/**
 * Sets `root.value`, with the result of `revive` for each number above 2^53. A reviver of
 * `JSON.parse` would keep the source of every value, which takes several times the memory.
 */
export function parseInto(
  root: { value: unknown },
  text: string,
  revive: (source: string, holder: object, key: string) => unknown,
): void {
  const spans = largeNumberSpans(text);
  try {
    root.value = JSON.parse(withMarkers(text, spans));
  } catch (error) {
    // The message must quote the original text.
    JSON.parse(text);
    throw error;
  }
  const restore = (holder: Holder, key: string | number): void => {
    const value = holder[key];
    if (typeof value === "number" && value >= MARKER) {
      const at = 2 * (Math.round(value / MARKER) - 1);
      holder[key] = revive(text.slice(spans[at], spans[at + 1]), holder, String(key));
    } else if (typeof value === "object" && value !== null) {
      const keys = Array.isArray(value) ? value.keys() : Object.keys(value);
      for (const member of keys) restore(value as Holder, member);
    }
  };
  if (spans.length > 0) restore(root, "value");
}

/** The start and the end of each number above 2^53, in one flat list. */
function largeNumberSpans(text: string): number[] {
  const spans: number[] = [];
  let isInString = false;
  for (let i = 0; i < text.length; i++) {
    const character = text[i] ?? "";
    if (character === "\\") i++;
    else if (character === '"') isInString = !isInString;
    else if (!isInString && "0123456789-".includes(character)) {
      const start = i;
      while ("0123456789.eE+-".includes(text[i + 1] ?? " ")) i++;
      const source = text.slice(start, i + 1);
      const isLarge = Math.abs(Number(source)) > Number.MAX_SAFE_INTEGER;
      if (isLarge && NUMBER.test(source)) spans.push(start, i + 1);
    }
  }
  return spans;
}

function withMarkers(text: string, spans: readonly number[]): string {
  const blocks: string[] = [];
  const parts: string[] = [];
  for (let at = 0; at < spans.length; at += 2) {
    parts.push(text.slice(at === 0 ? 0 : spans[at - 1], spans[at]), `${at / 2 + 1}e16`);
    // Joining early frees the many short strings.
    if (parts.length >= 1000) blocks.push(parts.splice(0).join(""));
  }
  return [...blocks, ...parts, text.slice(spans.at(-1))].join("");
}

/** Like `JSON.stringify`, but keeps bigints and the sign of zero. */
export function stringifyExactly(value: unknown): string {
  return JSON.stringify(value, (_, member: unknown) => {
    if (Object.is(member, -0)) return sourceJson.rawJSON("-0.0");
    return typeof member === "bigint" ? sourceJson.rawJSON(String(member)) : member;
  });
}
