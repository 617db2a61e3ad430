// Parses the syntax of java.util.regex.Pattern.

import { PatternError } from "../pattern_error.ts";
import { dot, lastLineEnd, lineEnd, lineStart, wordBoundary } from "./anchors.ts";
import { DEPTH_MAX, readClass } from "./character_class.ts";
import { characterMembers } from "./letter_case.ts";
import { readEscapedClass } from "./properties.ts";
import { Scanner, type ScanOptions } from "./scanner.ts";
import { contains, type Node, type ParsedPattern, UnsupportedPattern } from "./syntax.ts";

/** Java's `int`. */
const COUNT_MAX = 2 ** 31 - 1;
const QUANTIFIER = /([?*+])|\{(\d+)(,(\d*))?\}/y;
const NAME = /<([A-Za-z][A-Za-z\d]*)>/y;

/** Throws PatternError. */
export function parseJavaPattern(pattern: string, options: ScanOptions = {}): ParsedPattern {
  return new Parser(new Scanner(pattern, options)).parse();
}

class Parser {
  readonly #scanner: Scanner;
  readonly #names = new Map<string, number>();
  #groupCount = 0;

  constructor(scanner: Scanner) {
    this.#scanner = scanner;
  }

  parse(): ParsedPattern {
    const root = this.#choice(0);
    if (!this.#scanner.isAtEnd) throw new PatternError("a ) has no opening (");
    return { root, groupCount: this.#groupCount, names: this.#names };
  }

  #choice(depth: number): Node {
    if (depth > DEPTH_MAX) throw new UnsupportedPattern(`nesting deeper than ${DEPTH_MAX}`);
    const first = this.#sequence(depth);
    const parts = [first];
    while (this.#scanner.takes("|")) parts.push(this.#sequence(depth));
    return parts.length === 1 ? first : { type: "choice", parts };
  }

  #sequence(depth: number): Node {
    const scanner = this.#scanner;
    const parts: Node[] = [];
    for (;;) {
      scanner.skipComments();
      if (scanner.isAtEnd || scanner.sees("|") || scanner.sees(")")) break;
      const atom = scanner.takes("(") ? this.#group(depth + 1) : this.#atom();
      if (atom !== undefined) parts.push(this.#quantified(atom));
    }
    return { type: "sequence", parts };
  }

  #atom(): Node {
    const scanner = this.#scanner;
    if (scanner.takes("\\")) return this.#escape();
    if (scanner.takes("[")) return { type: "character", source: readClass(scanner) };
    if (scanner.takes(".")) return { type: "character", source: dot(scanner) };
    if (scanner.takes("^")) return { type: "anchor", source: lineStart(scanner) };
    if (scanner.takes("$")) return { type: "anchor", source: lineEnd(scanner) };
    // Java silently ignores a count that has nothing to repeat, as in a{2}{3}.
    const [count] = scanner.peek(/\{\d+,?\d*\}/y) ?? [];
    if (count !== undefined) throw new UnsupportedPattern(`${count} with nothing to repeat`);
    if (scanner.sees("{")) throw scanner.invalid("a { starts no count such as {1,3}");
    const [sign] = scanner.peek(/[?*+]/y) ?? [];
    if (sign !== undefined) throw scanner.invalid(`${sign} has nothing to repeat`);
    return this.#literal(scanner.next());
  }

  #literal(code: number): Node {
    return { type: "character", source: `[${characterMembers(code, this.#scanner)}]` };
  }

  #escape(): Node {
    const scanner = this.#scanner;
    const [unsupported] = scanner.peek(/[GX]|b\{g\}/y) ?? [];
    if (unsupported !== undefined) throw new UnsupportedPattern(`\\${unsupported}`);
    if (scanner.takes("A")) return { type: "anchor", source: "^" };
    if (scanner.takes("z")) return { type: "anchor", source: "$" };
    if (scanner.takes("Z")) return { type: "anchor", source: lastLineEnd(scanner) };
    if (scanner.takes("b")) return { type: "anchor", source: wordBoundary(scanner, false) };
    if (scanner.takes("B")) return { type: "anchor", source: wordBoundary(scanner, true) };
    if (scanner.takes("R")) return { type: "lineBreak" };
    const group = scanner.takes("k") ? this.#namedReference() : this.#numberedReference();
    if (group !== undefined) {
      if (scanner.has("i")) throw new UnsupportedPattern("a backreference with (?i)");
      return { type: "backreference", group };
    }
    const source = readEscapedClass(scanner);
    if (source !== undefined) return { type: "character", source };
    return this.#literal(scanner.escapedCharacter());
  }

  #namedReference(): number {
    const [, name = ""] = this.#scanner.match(NAME) ?? [];
    const group = this.#names.get(name);
    if (group === undefined) throw this.#scanner.invalid(`\\k<${name}> names no earlier group`);
    return group;
  }

  /** Further digits belong to the number as long as such a group has been opened. */
  #numberedReference(): number | undefined {
    const scanner = this.#scanner;
    const [first] = scanner.match(/[1-9]/y) ?? [];
    if (first === undefined) return undefined;
    let digits = first;
    for (;;) {
      const [digit] = scanner.peek(/\d/y) ?? [];
      if (digit === undefined || Number(digits + digit) > this.#groupCount) break;
      digits += String.fromCodePoint(scanner.next());
    }
    scanner.endNumber();
    return Number(digits);
  }

  /** After `(`. Undefined: it only sets flags, which last until the enclosing group ends. */
  #group(depth: number): Node | undefined {
    const scanner = this.#scanner;
    const outerFlags = scanner.flags;
    const [, on, off = "", end] = scanner.match(/\?([cdimsuxU]*)(?:-([cdimsuxU]*))?([:)])/y) ?? [];
    if (on !== undefined) scanner.flags = changedFlags(outerFlags, on, off);
    if (end === ")") return undefined;
    const wrap = end === ":" ? (body: Node) => body : this.#groupKind();
    const body = this.#choice(depth);
    if (!scanner.takes(")")) throw new PatternError("a ( has no closing )");
    scanner.flags = outerFlags;
    return wrap(body);
  }

  #groupKind(): (body: Node) => Node {
    const scanner = this.#scanner;
    if (scanner.takes("?>")) return (body) => ({ type: "atomic", body });
    const [, behind, sign] = scanner.match(/\?(<?)([=!])/y) ?? [];
    if (sign !== undefined) {
      const type = behind === "" ? "lookahead" : "lookbehind";
      return (body) => ({ type, isNegative: sign === "!", body });
    }
    const group = ++this.#groupCount;
    if (scanner.takes("?")) {
      if (scanner.peek(/[a-zU]*x[a-zU-]*[\s#]/y) !== undefined) {
        throw new UnsupportedPattern("white space among inline flags");
      }
      const [, name] = scanner.match(NAME) ?? [];
      if (name === undefined) throw scanner.invalid("(? has an invalid flag or group name");
      if (this.#names.has(name)) throw new PatternError(`two groups are named ${name}`);
      this.#names.set(name, group);
    }
    return (body) => ({ type: "capture", group, body });
  }

  #quantified(atom: Node): Node {
    const scanner = this.#scanner;
    scanner.skipComments();
    const found = scanner.match(QUANTIFIER);
    if (found === undefined) return atom;
    const { min, max } = countsOf(found);
    // Whether Java backtracks into a repeated \R depends on the rest of the group.
    if (atom.type !== "lineBreak" && contains(atom, ({ type }) => type === "lineBreak")) {
      throw new UnsupportedPattern("\\R in a group with a quantifier", "write (?:\\r\\n|\\v)");
    }
    scanner.skipComments();
    const isPossessive = scanner.takes("+");
    const isLazy = !isPossessive && scanner.takes("?");
    // Java never backtracks into an iteration of these, not even to reach the minimum.
    const body: Node =
      isPossessive || atom.type === "lineBreak" ? { type: "atomic", body: atom } : atom;
    const repetition: Node = { type: "repetition", body, min, max, isLazy };
    return isPossessive ? { type: "atomic", body: repetition } : repetition;
  }
}

function countsOf([whole, sign, least, comma, most]: RegExpExecArray) {
  if (sign !== undefined) return { min: sign === "+" ? 1 : 0, max: sign === "?" ? 1 : Infinity };
  const min = Number(least);
  const max = comma === undefined ? min : Number(most === "" ? COUNT_MAX : most);
  if (max < min || max > COUNT_MAX) throw new PatternError(`${whole} is an invalid count`);
  return { min, max: max === COUNT_MAX ? Infinity : max };
}

function changedFlags(flags: string, on: string, off: string): string {
  if (on.includes("c")) throw new UnsupportedPattern("the flag (?c)");
  // U implies u.
  const [added, removed] = [on.replace("U", "Uu"), off.replace("U", "Uu")];
  return [...new Set(flags + added)].filter((flag) => !removed.includes(flag)).join("");
}
