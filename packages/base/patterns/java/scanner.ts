// The position in a Java pattern, the flags in effect there, and escapes of single characters.

import { PatternError } from "../pattern_error.ts";
import { UnsupportedPattern } from "./syntax.ts";

const CONTROLS: Readonly<Record<string, number>> = { a: 7, t: 9, n: 10, f: 12, r: 13, e: 27 };

export interface ScanOptions {
  /** Only the errors matter, so the other cases of letters are not spelled out. */
  readonly isSyntaxCheck?: boolean;
}

export class Scanner {
  readonly isSyntaxCheck: boolean;
  readonly #text: string;
  #at = 0;
  /** The letters of the inline flags in effect. */
  flags = "";

  constructor(pattern: string, { isSyntaxCheck = false }: ScanOptions = {}) {
    this.isSyntaxCheck = isSyntaxCheck;
    this.#text = unquoted(pattern);
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  has(flag: string): boolean {
    return this.flags.includes(flag);
  }

  sees(text: string): boolean {
    return this.#text.startsWith(text, this.#at);
  }

  takes(text: string): boolean {
    if (!this.sees(text)) return false;
    this.#at += text.length;
    return true;
  }

  /** Like `match`, but stays at the position. */
  peek(sticky: RegExp): RegExpExecArray | undefined {
    sticky.lastIndex = this.#at;
    return sticky.exec(this.#text) ?? undefined;
  }

  match(sticky: RegExp): RegExpExecArray | undefined {
    const found = this.peek(sticky);
    this.#at += found?.[0].length ?? 0;
    return found;
  }

  /** Consumes one code point. */
  next(): number {
    const code = this.#text.codePointAt(this.#at);
    if (code === undefined) throw this.invalid("the pattern ends unexpectedly");
    this.#at += code > 0xffff ? 2 : 1;
    return code;
  }

  /** With the flag `x`, skips white space and comments. Returns whether there were any. */
  skipComments(): boolean {
    if (!this.has("x")) return false;
    const lineEnd = this.has("d") ? "\\n" : "\\n\\r\\x85\\u2028\\u2029";
    return this.match(new RegExp(`(?:[\\t-\\r ]|#[^\\0${lineEnd}]*)+`, "y")) !== undefined;
  }

  /** Java ignores white space even inside of tokens with the flag `x`, so it may accept more. */
  invalid(problem: string): PatternError {
    if (!this.has("x")) return new PatternError(problem);
    return new UnsupportedPattern(`with (?x), a pattern in which ${problem}`, "correct it");
  }

  /** Rejects a number that Java would continue after white space. */
  endNumber(): void {
    const end = this.#at;
    if (this.skipComments() && this.peek(/\d/y) !== undefined) {
      throw new UnsupportedPattern("with (?x), white space between an escape and a digit");
    }
    this.#at = end;
  }

  /** The code point of an escape such as `\t` or `\x41`, after its backslash. */
  escapedCharacter(): number {
    const code = this.#numericEscape();
    if (code !== undefined) return code;
    const escaped = this.next();
    const letter = String.fromCodePoint(escaped);
    if (!/[A-Za-z\d]/.test(letter)) return escaped;
    if (letter === "N") throw new UnsupportedPattern("\\N{…}", "write the character or \\x{…}");
    if (letter === "c") {
      const [control] = this.match(/[?@A-Z[\]^_a-z]/y) ?? [];
      if (control === undefined) throw new UnsupportedPattern("\\c without a letter");
      return control.charCodeAt(0) ^ 64;
    }
    const control = CONTROLS[letter];
    if (control === undefined) throw this.invalid(`\\${letter} is an invalid escape here`);
    return control;
  }

  #numericEscape(): number | undefined {
    const [octal] = this.match(/0(?:[0-3][0-7]{2}|[0-7]{1,2})/y) ?? [];
    if (octal !== undefined) {
      this.endNumber();
      return Number.parseInt(octal, 8);
    }
    const pair = this.match(/u([dD][89abAB][\da-fA-F]{2})\\u([dD][c-fC-F][\da-fA-F]{2})/y);
    if (pair !== undefined) {
      const units = pair.slice(1).map((unit) => Number.parseInt(unit, 16));
      return String.fromCharCode(...units).codePointAt(0);
    }
    const [found] = this.match(/x[\da-fA-F]{2}|x\{[\da-fA-F]+\}|u[\da-fA-F]{4}/y) ?? [];
    if (found === undefined) return undefined;
    const code = Number.parseInt(found.replace(/^.\{?/, ""), 16);
    if (code > 0x10ffff) throw this.invalid(`\\${found} is beyond Unicode`);
    if (code >= 0xd800 && code <= 0xdfff) throw new UnsupportedPattern("a lone surrogate");
    return code;
  }
}

/** Replaces each `\Q…\E` with escaped characters. Java does so before it parses, too. */
function unquoted(pattern: string): string {
  return pattern.replaceAll(/\\Q(.*?)(?:\\E|$)|\\./gs, (whole, quoted?: string) => {
    if (quoted === undefined) return whole;
    // A leading digit must not continue an escape before the quotation.
    return quoted.replaceAll(/[^A-Za-z\d\x80-\uffff]/g, "\\$&").replace(/^\d/, "\\x3$&");
  });
}
