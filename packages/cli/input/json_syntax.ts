// Checks the syntax of JSON and finds where its values are. `JSON.parse` builds the values, but it
// does not report the line of every error, and it has no limit on nesting.

import { printParseErrorCode, visit as visitTokens } from "jsonc-parser";
import { excerpt } from "./excerpt.ts";

/** Keys and array indexes, from the root to a value. */
export type JsonPath = readonly (string | number)[];

/** Called for each value with its position in the text. The path changes after the call. */
export type JsonVisitor = (path: JsonPath, start: number, end: number) => void;

/** The files of Kafka's tools have at most five levels. */
export const DEPTH_MAX = 64;

const STRING = "a string that is closed on its line, with backslashes and tabs escaped";

const EXPECTED: Readonly<Record<string, string>> = {
  InvalidSymbol: "a value or a field name in straight double quotes",
  PropertyNameExpected: "a field name in straight double quotes",
  ColonExpected: '":"',
  CommaExpected: '"," or a closing bracket',
  CloseBraceExpected: '"," or "}"',
  CloseBracketExpected: '"," or "]"',
  EndOfFileExpected: "the end of the file",
  InvalidCommentToken: "JSON without comments",
  UnexpectedEndOfComment: "JSON without comments",
  UnexpectedEndOfString: STRING,
  InvalidUnicode: STRING,
  InvalidEscapeCharacter: STRING,
  InvalidCharacter: STRING,
};

/** Throws SyntaxError with the line and column, for invalid JSON and beyond `DEPTH_MAX`. */
export function scanJson(text: string, visit?: JsonVisitor): void {
  const path: (string | number)[] = [];
  const starts: number[] = [];
  const endValue = (start: number, end: number): void => {
    visit?.(path, start, end);
    const key = path.at(-1);
    if (typeof key === "number") path[path.length - 1] = key + 1;
  };
  const open = (firstKey: string | number, start: number): void => {
    if (path.length === DEPTH_MAX) {
      fail(text, start, `it is nested deeper than the limit of ${DEPTH_MAX} levels`);
    }
    path.push(firstKey);
    starts.push(start);
  };
  const close = (position: number): void => {
    path.pop();
    endValue(starts.pop() as number, position + 1);
  };
  visitTokens(
    text,
    {
      onObjectBegin: (start) => open("", start),
      onArrayBegin: (start) => open(0, start),
      onObjectProperty: (key) => void (path[path.length - 1] = key),
      onObjectEnd: close,
      onArrayEnd: close,
      onLiteralValue: (_, start, length) => endValue(start, start + length),
      onError(code, position) {
        const [next = ""] = text.slice(position, position + 30).split(/[\r\n]/);
        const found = next === "" ? "the end of the file" : `'${excerpt(next)}'`;
        const expected = EXPECTED[printParseErrorCode(code)] ?? "a value";
        fail(text, position, `expected ${expected}, found ${found}`);
      },
    },
    { disallowComments: true },
  );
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

function fail(text: string, position: number, problem: string): never {
  const [line, column] = lineAndColumn(text, position);
  throw new SyntaxError(`line ${line}, column ${column}: ${problem}`);
}
