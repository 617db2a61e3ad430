// Parses the scenario language, which test/compatibility/README.md describes.

import type { Json } from "@odradek/protocol/schema/json";

export type Statement = string | Loop;

export interface Loop {
  readonly variable: string;
  readonly values: readonly (string | number)[];
  readonly body: readonly Statement[];
}

const QUOTED = /"(?:\\.|[^"\\])*"/;
const QUOTED_OR_WORD = new RegExp(`${QUOTED.source}|[$A-Za-z_][\\w$.+-]*`, "g");

export function parseScenario(source: string): Statement[] {
  const blocks: Statement[][] = [[]];
  for (const line of source.split("\n").map((one) => one.trim())) {
    if (line === "" || line.startsWith("#") || line.startsWith("area ")) continue;
    const [, variable, values = ""] = /^for (\w+) in (.+)$/.exec(line) ?? [];
    if (variable !== undefined) {
      const body: Statement[] = [];
      blocks.at(-1)?.push({ variable, values: loopValues(values), body });
      blocks.push(body);
    } else if (line === "end") blocks.pop();
    else blocks.at(-1)?.push(line);
  }
  const [statements, unclosed] = blocks;
  if (statements === undefined || unclosed !== undefined) {
    throw new Error("Invalid scenario: each `for` needs one `end`");
  }
  return statements;
}

function loopValues(text: string): (string | number)[] {
  const [, first, last] = /^(\d+)-(\d+)$/.exec(text) ?? [];
  if (first === undefined) return text.split(" ");
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => Number(first) + i);
}

/** Parses JSON in which words and variables need no quotes. */
export function parseValue(text: string): Json {
  const quote = (word: string): string =>
    /^(".*|true|false|null)$/.test(word) ? word : JSON.stringify(word);
  return JSON.parse(text.replace(QUOTED_OR_WORD, quote)) as Json;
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
