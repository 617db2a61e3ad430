// Checks the syntax of JSON and finds where its values are. `JSON.parse` builds the values, but it
// does not report the line of every error, and it has no limit on nesting.

import { excerpt } from "./excerpt.ts";

/** Keys and array indexes, from the root to a value. */
export type JsonPath = readonly (string | number)[];

/** Called for each value with its position in the text. The path changes after the call. */
export type JsonVisitor = (path: JsonPath, start: number, end: number) => void;

/** The files of Kafka's tools have at most five levels. */
export const DEPTH_MAX = 64;

const WHITESPACE = /[ \t\r\n]*/y;
const STRING = /"[ !#-[\]-\uffff]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[ !#-[\]-\uffff]*)*"/y;
const LITERAL = /(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)(?![\w.])/y;

/** Throws SyntaxError with the line and column, for invalid JSON and beyond `DEPTH_MAX`. */
export function scanJson(text: string, visit?: JsonVisitor): void {
  new JsonScanner(text, visit).document();
}

/** The line and column of a position, both from 1. */
export function lineAndColumn(text: string, position: number): readonly [number, number] {
  let [line, start] = [1, 0];
  for (let i = 0; i < position; i++) {
    if (text[i] === "\n" || (text[i] === "\r" && text[i + 1] !== "\n")) {
      line++;
      start = i + 1;
    }
  }
  return [line, position - start + 1];
}

class JsonScanner {
  readonly #text: string;
  readonly #visit: JsonVisitor | undefined;
  readonly #path: (string | number)[] = [];
  #position = 0;

  constructor(text: string, visit: JsonVisitor | undefined) {
    this.#text = text;
    this.#visit = visit;
  }

  document(): void {
    this.#value();
    this.#skip(WHITESPACE);
    if (this.#position < this.#text.length) this.#expected("the end of the file");
  }

  #value(): void {
    this.#skip(WHITESPACE);
    const start = this.#position;
    if (this.#take("{")) this.#members("}");
    else if (this.#take("[")) this.#members("]");
    else if (this.#text[start] === '"') this.#string();
    else if (!this.#skip(LITERAL)) this.#expected("a value");
    this.#visit?.(this.#path, start, this.#position);
  }

  #members(close: "}" | "]"): void {
    if (this.#path.length === DEPTH_MAX) {
      this.#fail(`it is nested deeper than the limit of ${DEPTH_MAX} levels`);
    }
    if (this.#take(close)) return;
    let index = 0;
    do {
      this.#path.push(close === "]" ? index++ : this.#key());
      this.#value();
      this.#path.pop();
    } while (this.#take(","));
    if (!this.#take(close)) this.#expected(`"," or "${close}"`);
  }

  /** Returns the key only if a visitor needs it. */
  #key(): string {
    this.#skip(WHITESPACE);
    const start = this.#position;
    if (this.#text[start] !== '"') this.#expected("a field name in straight double quotes");
    this.#string();
    const end = this.#position;
    if (!this.#take(":")) this.#expected('":"');
    return this.#visit === undefined ? "" : (JSON.parse(this.#text.slice(start, end)) as string);
  }

  #string(): void {
    if (this.#skip(STRING)) return;
    this.#expected("a string that is closed on its line, with backslashes and tabs escaped");
  }

  #take(character: string): boolean {
    if (this.#text.charCodeAt(this.#position) <= 0x20) this.#skip(WHITESPACE);
    if (this.#text[this.#position] !== character) return false;
    this.#position++;
    return true;
  }

  #skip(pattern: RegExp): boolean {
    pattern.lastIndex = this.#position;
    if (!pattern.test(this.#text)) return false;
    this.#position = pattern.lastIndex;
    return true;
  }

  #expected(what: string): never {
    const [next = ""] = this.#text.slice(this.#position, this.#position + 30).split(/[\r\n]/);
    const found = next === "" ? "the end of the file" : `'${excerpt(next)}'`;
    return this.#fail(`expected ${what}, found ${found}`);
  }

  #fail(problem: string): never {
    const [line, column] = lineAndColumn(this.#text, this.#position);
    throw new SyntaxError(`line ${line}, column ${column}: ${problem}`);
  }
}
