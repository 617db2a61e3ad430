// Parses regular expressions in RE2's syntax: nearly that of JavaScript, but nothing looks around
// or refers back.

import {
  CharacterTests,
  characterSource,
  escapedClass,
  posixClass,
  unicodeClass,
} from "./characters.ts";
import { type PatternPart, PLACES } from "./parts.ts";
import { PatternError } from "./pattern_error.ts";
import { isRe2Class } from "./unicode_names.ts";

/** As in RE2. */
const DEPTH_MAX = 1000;
const REPETITION_MAX = 1000;

const CONTROLS: Readonly<Record<string, string>> = {
  a: "\x07",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

/** A count with a leading zero is no count: its braces are literals. */
const REPETITION = /(?<sign>[*+?])|\{(?<min>0|[1-9]\d*)(?<comma>,(?<max>0|[1-9]\d*|))?\}/y;

interface Flags {
  /** Upper and lower case are the same. */
  i: boolean;
  /** `^` and `$` match at the lines' ends as well. */
  m: boolean;
  /** `.` matches ends of lines as well. */
  s: boolean;
}

export interface PatternOptions {
  /**
   * Also accepts the unambiguous syntax that RE2/J rejects, such as `\p{Letter}`. JSON Schemas and
   * stored subscriptions can contain it. Default: false.
   */
  readonly isLenient?: boolean;
}

/** Throws PatternError. */
export function parsePattern(text: string, options: PatternOptions = {}): PatternPart {
  const parser = new Parser(text, options);
  const part = parser.choice({ i: false, m: false, s: false }, 0);
  if (!parser.isAtEnd) throw new PatternError("a ) is missing its (");
  return part;
}

class Parser {
  readonly #text: string;
  readonly #tests = new CharacterTests();
  readonly #groupNames = new Set<string>();
  readonly #isLenient: boolean;
  #at = 0;

  constructor(text: string, { isLenient = false }: PatternOptions) {
    this.#isLenient = isLenient;
    this.#text = text;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  /** Up to the end of its group. Flags that are set within count up to there. */
  choice(flags: Flags, depth: number): PatternPart {
    if (depth > DEPTH_MAX) throw new PatternError("groups are nested too deeply");
    const parts: PatternPart[] = [];
    do parts.push(this.#sequence(flags, depth));
    while (this.#takes("|"));
    return parts.length === 1 ? (parts[0] as PatternPart) : { type: "choice", parts };
  }

  #sequence(flags: Flags, depth: number): PatternPart {
    const parts: PatternPart[] = [];
    while (!this.isAtEnd && !/[|)]/.test(this.#text.charAt(this.#at))) {
      const some = this.#takes("\\Q") ? this.#quoted(flags) : [this.#atom(flags, depth)];
      for (const one of some) if (one !== undefined) parts.push(one);
      // A quantifier after flags or an empty quotation applies to the part before them.
      const last = parts.pop();
      if (last !== undefined) parts.push(this.#repeated(last));
    }
    return { type: "sequence", parts };
  }

  /** Undefined: it sets flags. */
  #atom(flags: Flags, depth: number): PatternPart | undefined {
    const repetition = this.#match(REPETITION);
    if (repetition !== undefined) throw new PatternError(`${repetition[0]} has nothing to repeat`);
    const next = this.#next();
    switch (next) {
      case "(":
        return this.#group(flags, depth);
      case "[":
        return this.#character(this.#class(), flags);
      case ".":
        return this.#character(flags.s ? "[\\s\\S]" : "[^\\n]", flags);
      case "^":
        return { type: "place", test: flags.m ? PLACES.lineStart : PLACES.start };
      case "$":
        return { type: "place", test: flags.m ? PLACES.lineEnd : PLACES.end };
      case "\\":
        return this.#place() ?? this.#character(this.#escape(), flags);
      default:
        if (next === "{" && this.#isAt(REPETITION)) this.#rejectIfStrict("a repeated { needs a \\");
        return this.#character(characterSource(next), flags);
    }
  }

  #group(flags: Flags, depth: number): PatternPart | undefined {
    if (this.#match(/\?<?[=!]/y) !== undefined)
      throw new PatternError("lookahead and lookbehind are not supported");
    let inner = { ...flags };
    if (this.#takes("?") && !this.#takesGroupName()) {
      const [, on = "", off = "", end] = this.#match(/([imsU]*)(?:-([imsU]+))?([:)])/y) ?? [];
      if (end === undefined) throw new PatternError("(? has an invalid flag or group name");
      inner = { ...flags, ...flagsOf(on, true), ...flagsOf(off, false) };
      if (end === ")") return void Object.assign(flags, inner);
    }
    const part = this.choice(inner, depth + 1);
    if (!this.#takes(")")) throw new PatternError("a ( is missing its )");
    return part;
  }

  #takesGroupName(): boolean {
    const [, name] = this.#match(/P?<(\w+)>/y) ?? [];
    if (name === undefined) return false;
    if (this.#groupNames.has(name)) this.#rejectIfStrict(`two groups are named ${name}`);
    this.#groupNames.add(name);
    return true;
  }

  #repeated(part: PatternPart): PatternPart {
    const found = this.#match(REPETITION);
    if (found === undefined) return part;
    const { min, max } = boundsOf(found.groups ?? {});
    if (min > REPETITION_MAX || max < min || (max > REPETITION_MAX && max !== Infinity)) {
      throw new PatternError(`invalid repetition count ${found[0]}`);
    }
    // Whether it prefers few repetitions makes no difference here.
    this.#takes("?");
    if (this.#match(REPETITION) !== undefined) {
      throw new PatternError(`${found[0]} is followed by another quantifier`);
    }
    return { type: "repetition", part, min, max };
  }

  /** Behind `\Q`, everything up to `\E` stands for itself. */
  #quoted(flags: Flags): (PatternPart | undefined)[] {
    const end = this.#text.indexOf("\\E", this.#at);
    const text = this.#text.slice(this.#at, end < 0 ? undefined : end);
    this.#at = end < 0 ? this.#text.length : end + 2;
    return [...text].map((one) => this.#character(characterSource(one), flags));
  }

  /** `\A`, `\z`, `\b` and `\B`, behind the backslash. */
  #place(): PatternPart | undefined {
    const [letter] = this.#match(/[AzbB]/y) ?? [];
    if (letter === undefined) return undefined;
    const places = {
      A: PLACES.start,
      z: PLACES.end,
      b: PLACES.wordEdge,
      B: PLACES.insideWord,
    };
    return { type: "place", test: places[letter as keyof typeof places] };
  }

  /** One character or class, behind the backslash. */
  #escape(): string {
    if (this.isAtEnd) throw new PatternError("it ends with a backslash");
    const [octal] = this.#match(/0[0-7]{0,2}|[1-7][0-7]{1,2}/y) ?? [];
    if (octal !== undefined) return codeSource(Number.parseInt(octal, 8));
    const [hex, short, long] = this.#match(/x(?:([\da-f]{2})|\{([\da-f]+)\})/iy) ?? [];
    if (hex?.startsWith("X")) this.#rejectIfStrict("\\X is an invalid escape");
    if (hex !== undefined) return codeSource(Number.parseInt(short ?? long ?? "", 16));
    const [property, sign, name, letter] = this.#match(/([pP])(?:\{([^}]*)\}|(\w))/y) ?? [];
    if (property !== undefined) {
      const className = name ?? letter ?? "";
      if (!isRe2Class(className)) this.#rejectIfStrict(`unknown character class \\${property}`);
      return unicodeClass(className, sign === "P");
    }
    const next = this.#next();
    const control = Object.hasOwn(CONTROLS, next) ? CONTROLS[next] : undefined;
    if (control !== undefined) return characterSource(control);
    const known = escapedClass(next);
    if (known !== undefined) return known;
    if (/[\dA-Za-z]/.test(next)) throw new PatternError(`\\${next} is an invalid escape`);
    return characterSource(next);
  }

  /** Behind `[`. */
  #class(): string {
    const opposite = this.#takes("^") ? "^" : "";
    const sources: string[] = [];
    // The first ] stands for itself.
    while (sources.length === 0 || !this.#takes("]")) {
      if (this.isAtEnd) throw new PatternError("a [ is missing its ]");
      const [, posix] = this.#match(/\[:(\^?\w+):\]/y) ?? [];
      if (posix === undefined && this.#isAt(/\[(?=:).*?:\]/sy)) {
        this.#rejectIfStrict("unknown character class between [: and :]");
      }
      sources.push(posix === undefined ? this.#range() : posixClass(posix));
    }
    return `[${opposite}${sources.join("")}]`;
  }

  #range(): string {
    const from = this.#member();
    const first = codeOf(from);
    // A hyphen after a class such as \w is a literal.
    if (first === undefined || this.#match(/-(?=[^\]])/y) === undefined) return from;
    const to = this.#member();
    if ((codeOf(to) ?? -1) < first) throw new PatternError("a range in [] is invalid");
    return `${from}-${to}`;
  }

  #member(): string {
    const next = this.#next();
    return next === "\\" ? this.#escape() : characterSource(next);
  }

  #character(source: string, { i }: Flags): PatternPart {
    return { type: "character", test: this.#tests.get(source, i) };
  }

  #next(): string {
    const code = this.#text.codePointAt(this.#at);
    if (code === undefined) throw new PatternError("the pattern ends unexpectedly");
    const next = String.fromCodePoint(code);
    this.#at += next.length;
    return next;
  }

  #takes(text: string): boolean {
    if (!this.#text.startsWith(text, this.#at)) return false;
    this.#at += text.length;
    return true;
  }

  #rejectIfStrict(problem: string): void {
    if (!this.#isLenient) throw new PatternError(problem);
  }

  #isAt(sticky: RegExp): boolean {
    sticky.lastIndex = this.#at;
    return sticky.test(this.#text);
  }

  /** `expression` is sticky. */
  #match(expression: RegExp): RegExpExecArray | undefined {
    expression.lastIndex = this.#at;
    const found = expression.exec(this.#text) ?? undefined;
    this.#at += found?.[0].length ?? 0;
    return found;
  }
}

/** The inverse of `codeSource`; undefined for a class. */
function codeOf(source: string): number | undefined {
  return source.startsWith("\\u{") ? Number.parseInt(source.slice(3), 16) : undefined;
}

function codeSource(code: number): string {
  if (code > 0x10ffff) throw new PatternError(`invalid code point ${code.toString(16)}`);
  return characterSource(String.fromCodePoint(code));
}

function boundsOf({ sign, min, comma, max }: Readonly<Record<string, string | undefined>>) {
  if (sign !== undefined) return { min: sign === "+" ? 1 : 0, max: sign === "?" ? 1 : Infinity };
  const least = Number(min);
  if (comma === undefined) return { min: least, max: least };
  return { min: least, max: max === "" ? Infinity : Math.min(Number(max), Number.MAX_VALUE) };
}

function flagsOf(letters: string, isSet: boolean): Partial<Flags> {
  return Object.fromEntries([...letters].map((letter) => [letter, isSet]));
}
