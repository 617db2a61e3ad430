// Parsers for the JSON that the browser sends. Every string, number and list has a limit.

import { HttpError } from "@odradek/http";

export interface InputParser<T> {
  /** Throws HttpError 400 that names the field at `path`. */
  parse(value: unknown, path: string): T;
}

export type ParsedBy<Parser> = Parser extends InputParser<infer T> ? T : never;

type Shape = Readonly<Record<string, InputParser<unknown>>>;
type OptionalKeys<S extends Shape> = {
  [K in keyof S]: undefined extends ParsedBy<S[K]> ? K : never;
}[keyof S];
type Parsed<S extends Shape> = {
  readonly [K in Exclude<keyof S, OptionalKeys<S>>]: ParsedBy<S[K]>;
} & { readonly [K in OptionalKeys<S>]?: ParsedBy<S[K]> };

/** `createAcl.resourceName` is the "resource name", as the form labels it. */
function fieldName(path: string): string {
  const last =
    path
      .replaceAll(/\[\d+\]/g, "")
      .split(".")
      .at(-1) || "request";
  return last.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

function checked<T>(expected: string, isValid: (value: unknown) => boolean): InputParser<T> {
  return {
    parse(value, path) {
      if (isValid(value)) return value as T;
      const problem = value === "" ? "it must not be empty" : `expected ${expected}`;
      throw new HttpError(400, `Invalid ${fieldName(path)}: ${problem}`);
    },
  };
}

export function text(lengthMax = 1000, lengthMin = 0): InputParser<string> {
  return checked(
    `a string of ${lengthMin} to ${lengthMax} characters`,
    (value) => typeof value === "string" && value.length >= lengthMin && value.length <= lengthMax,
  );
}

/** The name of a topic, group or user. Its UTF-8 encoding fits into a string of the protocol. */
export const name: InputParser<string> = text(10_000, 1);

export function integer(min = 0, max = Number.MAX_SAFE_INTEGER): InputParser<number> {
  return checked(
    `an integer from ${min} to ${max}`,
    (value) => typeof value === "number" && Number.isInteger(value) && value >= min && value <= max,
  );
}

/** A node id or partition number. */
export const int32: InputParser<number> = integer(0, 2 ** 31 - 1);

export const positive: InputParser<number> = checked(
  "a positive number",
  (value) => typeof value === "number" && Number.isFinite(value) && value > 0,
);

export const flag: InputParser<boolean> = checked(
  "true or false",
  (value) => typeof value === "boolean",
);

export function oneOf<const T extends string>(choices: readonly T[]): InputParser<T> {
  return checked(`one of ${choices.join(", ")}`, (value) => choices.includes(value as T));
}

export function optional<T>(parser: InputParser<T>): InputParser<T | undefined> {
  return { parse: (value, path) => (value === undefined ? undefined : parser.parse(value, path)) };
}

export function nullable<T>(parser: InputParser<T>): InputParser<T | null> {
  return { parse: (value, path) => (value === null ? null : parser.parse(value, path)) };
}

export function list<T>(parser: InputParser<T>, lengthMax: number): InputParser<readonly T[]> {
  const array = checked<unknown[]>(
    `a list of at most ${lengthMax} items`,
    (value) => Array.isArray(value) && value.length <= lengthMax,
  );
  return {
    parse: (value, path) =>
      array.parse(value, path).map((item, i) => parser.parse(item, `${path}[${i}]`)),
  };
}

const OBJECT = checked<object>(
  "an object",
  (value) => typeof value === "object" && value !== null && !Array.isArray(value),
);

/** Unknown fields are dropped. */
export function object<S extends Shape>(shape: S): InputParser<Parsed<S>> {
  return {
    parse(value, path) {
      const given = new Map(Object.entries(OBJECT.parse(value, path)));
      const fields = Object.entries(shape).map(([key, parser]) => [
        key,
        parser.parse(given.get(key), path === "" ? key : `${path}.${key}`),
      ]);
      return Object.fromEntries(fields) as Parsed<S>;
    },
  };
}
