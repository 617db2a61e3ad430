// Indents and highlights JSON by its tokens. It never parses a number, so large ones stay exact.

export interface JsonToken {
  readonly kind: "key" | "string" | "literal" | "plain";
  readonly text: string;
}

/** The closing quote is optional, because a preview can end anywhere. */
const TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*"?)(\s*:)?|[-\w.+]+|\s+|\S/g;
/** Deeper levels are not indented further, or the output would grow quadratically. */
const DEPTH_MAX = 20;

export function looksLikeJson(text: string): boolean {
  return /^\s*[{[]/.test(text);
}

export function isJson(text: string): boolean {
  try {
    return looksLikeJson(text) && JSON.parse(text) !== undefined;
  } catch {
    return false;
  }
}

export function jsonTokens(json: string): JsonToken[] {
  return [...json.matchAll(TOKEN)].flatMap(([text, quoted, colon]): JsonToken[] => {
    if (quoted === undefined) return [{ kind: /^[-\w]/.test(text) ? "literal" : "plain", text }];
    if (colon === undefined) return [{ kind: "string", text }];
    return [
      { kind: "key", text: quoted },
      { kind: "plain", text: colon },
    ];
  });
}

/** `json` must be valid. */
export function indentJson(json: string): string {
  const tokens = jsonTokens(json)
    .map(({ text }) => text.trim())
    .filter((text) => text !== "");
  const opens = (text = ""): boolean => text === "{" || text === "[";
  const closes = (text = ""): boolean => text === "}" || text === "]";
  let depth = 0;
  const newline = (): string => `\n${"  ".repeat(Math.min(depth, DEPTH_MAX))}`;
  const indented = tokens.map((text, i) => {
    depth += Number(opens(text)) - Number(closes(text));
    if (opens(text)) return closes(tokens[i + 1]) ? text : text + newline();
    if (closes(text)) return opens(tokens[i - 1]) ? text : newline() + text;
    if (text === ",") return text + newline();
    return text === ":" ? ": " : text;
  });
  return indented.join("");
}

const PATHS_MAX = 100;
const PATH_DEPTH_MAX = 6;

/** The paths of a value's plain fields. An array contributes its first element. */
export function leafPaths(json: string): string[] {
  const paths: string[] = [];
  const visit = (value: unknown, steps: readonly string[]): void => {
    if (paths.length >= PATHS_MAX) return;
    if (typeof value !== "object" || value === null || steps.length >= PATH_DEPTH_MAX) {
      paths.push(steps.join("."));
      return;
    }
    const isEnvelope = steps.length === 0 && "payload" in value;
    for (const [name, inner] of Object.entries(Array.isArray(value) ? value.slice(0, 1) : value)) {
      if (!isEnvelope || name !== "schema") visit(inner, [...steps, name]);
    }
  };
  if (isJson(json)) visit(JSON.parse(json), []);
  return paths;
}
