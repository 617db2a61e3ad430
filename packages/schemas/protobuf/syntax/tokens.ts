// Splits a .proto file into tokens, and offers the parser a cursor over them.

import { InvalidSchema, positionIn, quoted, SchemaTooComplex } from "../../invalid_schema.ts";
import type { Budget } from "../../limits.ts";
import { integerValue, unescapeBytes, utf8Text } from "./literals.ts";

export interface ProtoToken {
  readonly kind: "word" | "number" | "string" | "symbol" | "end";
  /** As in the file, so a string has its quotes and escapes. */
  readonly text: string;
  readonly offset: number;
}

/** The limit of protoc, which therefore could not read a deeper schema. */
const NESTING_MAX = 32;
const BLANK = /\s+/y;
const COMMENT = { "\n": /\/\/[^\n]*/y, "\r": /\/\/[^\r\n]*/y };
const WORD = /[A-Za-z_]\w*/y;
const NUMBER = /0[xX]\w*|\.?\d[\d.]*(?:[eE][+-]?)?\w*/y;

/**
 * CR ends lines in a file where it outnumbers LF. In any other file, a stray CR within a comment or
 * a string is an ordinary character, as it is for protoc.
 */
function lineEndOf(source: string): "\n" | "\r" {
  const count = (pattern: RegExp): number => source.length - source.replace(pattern, "").length;
  return count(/\r(?!\n)/g) > count(/\n(?!$)/g) ? "\r" : "\n";
}

export class ProtoTokens {
  readonly #source: string;
  readonly #budget: Budget;
  readonly #tokens: ProtoToken[] = [];
  readonly #end: ProtoToken;
  readonly #lineEnd: "\n" | "\r";
  #index = 0;
  #depth = 0;

  constructor(source: string, budget: Budget) {
    this.#source = source;
    this.#budget = budget;
    this.#lineEnd = lineEndOf(source);
    this.#end = { kind: "end", text: "", offset: source.length };
    for (let offset = 0; offset < source.length;) offset = this.#scan(offset);
  }

  /** Adds the token at `offset`, if there is one, and returns where the next may start. */
  #scan(offset: number): number {
    const source = this.#source;
    const match = (pattern: RegExp): number | undefined => {
      pattern.lastIndex = offset;
      return pattern.test(source) ? pattern.lastIndex : undefined;
    };
    const add = (kind: ProtoToken["kind"], end: number | undefined): number | undefined => {
      if (end === undefined) return undefined;
      this.#budget.spend();
      this.#tokens.push({ kind, text: source.slice(offset, end), offset });
      return end;
    };
    if (source.startsWith("/*", offset)) {
      const end = source.indexOf("*/", offset + 2);
      return end < 0 ? this.failAt(offset, "the comment is not closed") : end + 2;
    }
    return (
      match(BLANK) ??
      match(COMMENT[this.#lineEnd]) ??
      add("word", match(WORD)) ??
      add("number", match(NUMBER)) ??
      add("string", this.#stringEnd(offset)) ??
      (add("symbol", offset + 1) as number)
    );
  }

  #stringEnd(start: number): number | undefined {
    const source = this.#source;
    const quote = source[start];
    if (quote !== '"' && quote !== "'") return undefined;
    for (let i = start + 1; i < source.length && source[i] !== "\n"; i++) {
      if (source[i] === this.#lineEnd) break;
      if (source[i] === quote) return i + 1;
      if (source[i] === "\\") i++;
    }
    return this.failAt(start, "the string is not closed");
  }

  peek(ahead = 0): ProtoToken {
    return this.#tokens[this.#index + ahead] ?? this.#end;
  }

  next(): ProtoToken {
    return this.#tokens[this.#index++] ?? this.#end;
  }

  /** Consumes the next token if it is the given keyword or symbol. */
  take(text: string): boolean {
    if (this.peek().text !== text) return false;
    this.#index++;
    return true;
  }

  expect(text: string): void {
    if (!this.take(text)) this.unexpected(`"${text}"`);
  }

  word(what: string): string {
    return this.peek().kind === "word" ? this.next().text : this.unexpected(what);
  }

  /** Words joined by dots, with an optional dot in front. */
  dottedName(what: string): string {
    let name = (this.take(".") ? "." : "") + this.word(what);
    while (this.take(".")) name += `.${this.word(what)}`;
    return name;
  }

  int32(what: string): number {
    const sign = this.take("-") ? "-" : "";
    const value = integerValue(sign + this.peek().text);
    if (value === undefined || BigInt.asIntN(32, value) !== value) this.unexpected(what);
    this.#index++;
    return Number(value);
  }

  /** One or more adjacent string literals. */
  bytes(what: string): Uint8Array {
    if (this.peek().kind !== "string") this.unexpected(what);
    const parts: number[][] = [];
    while (this.peek().kind === "string") {
      const { text, offset } = this.next();
      parts.push([...(unescapeBytes(text.slice(1, -1)) ?? this.failAt(offset, "invalid escape"))]);
    }
    return Uint8Array.from(parts.flat());
  }

  string(what: string): string {
    return utf8Text(this.bytes(what));
  }

  /** Pays for tokens that apply to several elements. */
  repeat(times: number): void {
    this.#budget.spend(times * 10);
  }

  /** Calls `statement` for each statement between braces. */
  block(statement: () => void): void {
    this.expect("{");
    this.#budget.stepAt(++this.#depth);
    if (this.#depth > NESTING_MAX) {
      throw new SchemaTooComplex(
        "depth",
        `The schema is nested more than ${NESTING_MAX} levels deep`,
      );
    }
    while (!this.take("}")) {
      if (this.peek().kind === "end") this.unexpected('"}"');
      if (!this.take(";")) statement();
    }
    this.#depth--;
  }

  unexpected(expected: string): never {
    const { kind, text } = this.peek();
    return this.fail(`expected ${expected}, found ${kind === "end" ? "the end" : quoted(text)}`);
  }

  fail(problem: string): never {
    return this.failAt(this.peek().offset, problem);
  }

  failAt(offset: number, problem: string): never {
    throw new InvalidSchema(`Invalid Protobuf at ${positionIn(this.#source, offset)}: ${problem}`);
  }
}
