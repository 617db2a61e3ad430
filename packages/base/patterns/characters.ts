// Classes of characters in RE2's syntax, as sources for JavaScript's expressions with the flag `v`.

import { PatternError } from "./pattern_error.ts";

/** Limits the time to compile a pattern. A distinct character or ASCII class costs 1. */
const COST_MAX = 512;
/** The cost of a Unicode property, or of case folding a class. */
const LARGE_CLASS_COST = 16;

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

/** The distinct character tests of one pattern, whose compilation cannot be suspended. */
export class CharacterTests {
  readonly #tests = new Map<string, RegExp>();
  #cost = 0;

  /** The expression that matches exactly one character. Throws PatternError. */
  get(source: string, ignoresCase: boolean): RegExp {
    const flags = ignoresCase ? "vi" : "v";
    let test = this.#tests.get(`${source}/${flags}`);
    if (test !== undefined) return test;
    const properties = source.match(/\\p/gi)?.length ?? 0;
    const isFolded = ignoresCase && source.startsWith("[");
    this.#cost += 1 + LARGE_CLASS_COST * (properties + Number(isFolded));
    if (this.#cost > COST_MAX) {
      throw new PatternError("the pattern has too many different characters and classes");
    }
    test = new RegExp(`^${source}$`, flags);
    this.#tests.set(`${source}/${flags}`, test);
    return test;
  }
}

function isExpression(source: string): boolean {
  try {
    return new RegExp(source, "v") !== undefined;
  } catch {
    return false;
  }
}
