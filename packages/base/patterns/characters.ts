// Classes of characters in RE2's syntax, as sources for JavaScript's expressions with the flag `v`.

import { PatternError } from "./pattern_error.ts";

/** By their names between `[:` and `:]`. */
const POSIX: Readonly<Record<string, string>> = {
  alnum: "0-9A-Za-z",
  alpha: "A-Za-z",
  ascii: "\\x00-\\x7F",
  blank: "\\t ",
  cntrl: "\\x00-\\x1F\\x7F",
  digit: "0-9",
  graph: "\\x21-\\x7E",
  lower: "a-z",
  print: "\\x20-\\x7E",
  punct: "\\x21-\\x2F\\x3A-\\x40\\x5B-\\x60\\x7B-\\x7E",
  space: "\\t\\n\\v\\f\\r ",
  upper: "A-Z",
  word: "0-9A-Za-z_",
  xdigit: "0-9A-Fa-f",
};

/** By the letter behind the backslash; in upper case it is the opposite. */
const ESCAPED: Readonly<Record<string, string>> = {
  d: "0-9",
  s: "\\t\\n\\f\\r ",
  w: "0-9A-Za-z_",
};

/** `[:alpha:]`, or `[:^alpha:]` for all others. Throws PatternError. */
export function posixClass(text: string): string {
  const [, opposite, name = ""] = /^(\^?)(.*)$/s.exec(text) ?? [];
  const source = Object.hasOwn(POSIX, name) ? POSIX[name] : undefined;
  if (source === undefined) throw new PatternError(`unknown character class [:${text}:]`);
  return `[${opposite}${source}]`;
}

/** `\d`, `\D`, …; undefined: the letter means something else. */
export function escapedClass(letter: string): string | undefined {
  const source = Object.hasOwn(ESCAPED, letter.toLowerCase())
    ? ESCAPED[letter.toLowerCase()]
    : undefined;
  if (source === undefined) return undefined;
  return letter === letter.toLowerCase() ? `[${source}]` : `[^${source}]`;
}

/** `\p{Greek}`: a category or a script of Unicode. Throws PatternError. */
export function unicodeClass(name: string, isOpposite: boolean): string {
  const letter = isOpposite !== name.startsWith("^") ? "P" : "p";
  const plain = name.replace(/^\^/, "");
  if (plain === "Any") return letter === "p" ? "[\\s\\S]" : "[^\\s\\S]";
  const source = [`\\${letter}{gc=${plain}}`, `\\${letter}{sc=${plain}}`].find(isExpression);
  if (/^\w+$/.test(plain) && source !== undefined) return source;
  throw new PatternError(`unknown character class \\p{${name}}`);
}

export function characterSource(character: string): string {
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
}

/** The expression that exactly one character matches. */
export function characterTest(source: string, ignoresCase: boolean): RegExp {
  return new RegExp(`^${source}$`, ignoresCase ? "vi" : "v");
}

function isExpression(source: string): boolean {
  try {
    return new RegExp(source, "v") !== undefined;
  } catch {
    return false;
  }
}
