// Regular expressions in Java's syntax, as Kafka's configuration and tools take them. A pattern is
// translated to a RegExp that behaves the same, or it is rejected. One difference remains: Java's
// lookbehinds and empty matches can split a character above U+FFFF, and these never do.
//
// Matching backtracks, as in Java. Patterns that clients send belong in LinearPattern.

import { PatternError } from "../pattern_error.ts";
import { divergentGroups } from "./divergence.ts";
import { parseJavaPattern } from "./parser.ts";
import { parseReplacement, type ReplacementOptions } from "./replacement.ts";
import type { ScanOptions } from "./scanner.ts";
import { type ParsedPattern, UnsupportedPattern } from "./syntax.ts";
import { groupName, translate } from "./translate.ts";

/** A list of several thousand topic names fits. */
const LENGTH_MAX = 128 * 1024;

export class JavaPattern {
  readonly #parsed: ParsedPattern;
  readonly #divergent: ReadonlySet<number>;
  readonly #whole: RegExp;
  readonly #anywhere: RegExp;

  /** Throws PatternError. */
  constructor(pattern: string) {
    this.#parsed = parse(pattern);
    this.#divergent = divergentGroups(this.#parsed.root);
    const source = translate(this.#parsed.root);
    this.#whole = compile(`^${source}$`, "v");
    this.#anywhere = compile(source, "gv");
  }

  get groupCount(): number {
    return this.#parsed.groupCount;
  }

  /** Whether the whole input matches, like `Matcher.matches`. */
  matches(input: string): boolean {
    return this.#whole.test(input);
  }

  /** Returns a function like `String.replaceAll`. Throws PatternError; the function does not. */
  replacer(replacement: string, options: ReplacementOptions = {}): (input: string) => string {
    const parts = parseReplacement(replacement, this.#parsed, options);
    const divergent = parts.find((part) => typeof part === "number" && this.#divergent.has(part));
    if (divergent !== undefined) {
      const where = "inside of a repetition, a lookaround or an atomic group";
      const remedy = "put the capturing group around that construct";
      throw new UnsupportedPattern(`a replacement with group ${divergent}, ${where},`, remedy);
    }
    const expand = (match: RegExpExecArray, part: string | number): string => {
      if (typeof part === "string") return part;
      return part === 0 ? match[0] : (match.groups?.[groupName(part)] ?? "");
    };
    return (input) => {
      let output = "";
      let end = 0;
      for (const match of this.#find(input)) {
        output += input.slice(end, match.index) + parts.map((part) => expand(match, part)).join("");
        end = match.index + match[0].length;
        if (options.isFirstOnly) break;
      }
      return output + input.slice(end);
    };
  }

  /** Like `Pattern.split`: without the text of groups, and without trailing empty strings. */
  split(input: string): string[] {
    const parts: string[] = [];
    let end = 0;
    for (const { 0: separator, index } of this.#find(input)) {
      if (index === 0 && separator === "") continue;
      parts.push(input.slice(end, index));
      end = index + separator.length;
    }
    if (parts.length === 0) return [input];
    parts.push(input.slice(end));
    while (parts.at(-1) === "") parts.pop();
    return parts;
  }

  /** V8 can report an empty match between the two halves of a surrogate pair. */
  #find(input: string): RegExpExecArray[] {
    const matches = [...input.matchAll(this.#anywhere)];
    return matches.filter(({ index }) => (input.codePointAt(index - 1) ?? 0) <= 0xffff);
  }
}

/** The constructor as a function. Throws PatternError. */
export function javaPattern(pattern: string): JavaPattern {
  return new JavaPattern(pattern);
}

/**
 * Whether Java certainly rejects the pattern: for settings that are stored but never matched.
 * Clients send these patterns, so the check must be cheap.
 */
export function isInvalidInJava(pattern: string): boolean {
  try {
    parse(pattern, { isSyntaxCheck: true });
    return false;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return !(error instanceof UnsupportedPattern);
  }
}

function parse(pattern: string, options: ScanOptions = {}): ParsedPattern {
  if (pattern.length > LENGTH_MAX) {
    const remedy = `the limit is ${LENGTH_MAX}`;
    throw new UnsupportedPattern(`a pattern of ${pattern.length} characters`, remedy);
  }
  if (/\p{Cs}/u.test(pattern)) throw new UnsupportedPattern("a lone surrogate");
  return parseJavaPattern(pattern, options);
}

function compile(source: string, flags: string): RegExp {
  try {
    const expression = new RegExp(source, flags);
    // V8 compiles on first use, and only then finds that an expression is too large.
    "\u0100".search(expression);
    return expression;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new UnsupportedPattern("a pattern of this size", "shorten it");
  }
}
