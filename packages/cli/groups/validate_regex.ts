// groups --validate-regex: whether brokers would accept a regular expression for topics. They use
// RE2, which has no lookarounds and no backreferences.

import { parsePattern } from "@odradek/base/patterns/parser";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import { Failure } from "../failure.ts";
import type { GroupsContext } from "./flags.ts";

/** Failure if it is none. */
export function validateRegex({ flags, terminal }: GroupsContext): Promise<void> {
  const text = flags.validateRegex ?? "";
  const problem = problemOf(text);
  const isJson = flags.json === true;
  if (isJson) {
    terminal.print(JSON.stringify({ pattern: text, isValid: problem === undefined, problem }));
  }
  const verdict = problem === undefined ? "valid." : `invalid: ${problem}`;
  const message = `The regular expression \`${text}\` is ${verdict}`;
  if (problem !== undefined) return Promise.reject(new Failure(message, { to: "stdout" }));
  if (!isJson) terminal.print(message);
  return Promise.resolve();
}

function problemOf(text: string): string | undefined {
  try {
    parsePattern(text);
    return undefined;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return error.message;
  }
}
