// Parses the scenario language, which test/compatibility/README.md describes.

import type { Json } from "@odradek/protocol/schema/json";
import { apiNamed } from "./messages.ts";

export type Statement = string | Block;

/** A `for` or an `if`, which may have a second body after `else`. */
export interface Block {
  readonly head: string;
  readonly bodies: Statement[][];
}

const QUOTED = /"(?:\\.|[^"\\])*"/;
const QUOTED_OR_WORD = new RegExp(`${QUOTED.source}|\\b\\d[\\d.e]*|[$A-Za-z_][\\w$.+-]*`, "g");

export function parseScenario(source: string): Statement[] {
  const blocks: Statement[][][] = [[[]]];
  let line = "";
  for (const part of source.split("\n").filter((one) => !/^\s*(#|$)/.test(one))) {
    line = `${line} ${part.trim()}`.trim();
    // A statement continues while a bracket is open.
    const bare = line.replace(QUOTED_OR_WORD, "");
    if (bare.split(/[{[]/).length > bare.split(/[}\]]/).length) continue;
    const body = blocks.at(-1)?.at(-1);
    if (/^(for|if) /.test(line)) {
      const bodies: Statement[][] = [[]];
      body?.push({ head: line, bodies });
      blocks.push(bodies);
    } else if (line === "else") blocks.at(-1)?.push([]);
    else if (line === "end") blocks.pop();
    else body?.push(line);
    line = "";
  }
  if (blocks.length !== 1 || line !== "") throw new Error("Unbalanced `end` or bracket");
  return blocks.flat(2);
}

/** Splits at spaces outside double quotes. */
export function wordsOf(text: string): string[] {
  return (text.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replaceAll('"', ""));
}

/** The words are values, a range, or an API with an optional range of its versions. */
export function loopValues(words: readonly string[]): (string | number)[] {
  const versions = apiNamed(words[0])?.versions;
  const range = /^(\d+)-(\d+)$/.exec(words.at(-1) ?? "");
  if (!versions && !range)
    return words.map((one) => (/^-?\d{1,15}$/.test(one) ? Number(one) : one));
  const first = Math.max(versions?.[0] ?? 0, Number(range?.[1] ?? 0));
  const last = Math.min(versions?.[1] ?? Infinity, Number(range?.[2] ?? Infinity));
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

export function holds([left, operator = "", right]: readonly string[]): boolean {
  if (operator === "==" || operator === "!=") return (left === right) === (operator === "==");
  if (!/^[<>]=?$/.test(operator)) throw new Error(`Invalid operator ${operator}`);
  return operator.includes("<=>"[Math.sign(Number(left) - Number(right)) + 1] ?? "NaN");
}

/** Parses JSON in which words and variables need no quotes. */
export function parseValue(text: string): Json {
  const quote = (word: string): string =>
    /^(["\d].*|true|false|null)$/.test(word) ? word : JSON.stringify(word);
  return JSON.parse(
    text.replace(QUOTED_OR_WORD, quote),
    (_, value, context?: { source?: string }) =>
      // A number would lose digits of a large int64.
      /^-?\d{16,}$/.test(context?.source ?? "") ? context?.source : value,
  );
}

export interface Macro {
  readonly parameters: readonly string[];
  readonly body: string;
}

/** Returns the statements of a macro call. The last parameter takes the rest of the line. */
export function expand({ parameters, body }: Macro, argumentText: string): string[] {
  const values = splitArguments(argumentText, parameters.length);
  if (values.length !== parameters.length) {
    throw new Error(`Invalid arguments "${argumentText}": expected ${parameters.join(", ")}`);
  }
  let text = body;
  for (const [i, name] of parameters.entries()) {
    const value = values[i] ?? "";
    if (value.startsWith('"')) text = text.replaceAll(`"%${name}"`, () => value);
    text = text.replace(new RegExp(`%${name}\\b`, "g"), () => value);
  }
  return text.split(" ;; ");
}

function splitArguments(text: string, count: number): string[] {
  const values: string[] = [];
  let [depth, start, isQuoted] = [0, 0, false];
  for (const [i, character] of [...text].entries()) {
    if (character === '"') isQuoted = !isQuoted;
    if (isQuoted) continue;
    depth += Number("{[".includes(character)) - Number("}]".includes(character));
    if (character === " " && depth === 0 && values.length < count - 1) {
      values.push(text.slice(start, i));
      start = i + 1;
    }
  }
  return text === "" ? [] : [...values, text.slice(start)];
}

/** Follows a path such as `.topics[0].id`, `.topics[name=t]` or `.topics.length`. */
export function pick(root: unknown, path: string): Json {
  let value = root as Record<string, unknown> | null | undefined;
  for (const [, field, index, key, wanted] of path.matchAll(/\.(\w+)|\[(\d+)]|\[(\w+)=(.*?)]/g)) {
    const elements = Array.isArray(value) ? (value as Record<string, unknown>[]) : [];
    value = (
      key === undefined
        ? value?.[field ?? index ?? ""]
        : elements.find((element) => String(element[key]) === wanted)
    ) as typeof value;
  }
  return (value ?? null) as Json;
}
