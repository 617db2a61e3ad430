// Parses the replacement strings of Java's Matcher: `$1`, `${name}`, and `\` before a literal.

import { PatternError } from "../pattern_error.ts";
import type { ParsedPattern } from "./syntax.ts";

const TOKEN = /\\(.)|\$(\d+)|\$\{([A-Za-z][A-Za-z\d]*)\}|([^\\$]+)|./gs;

export interface ReplacementOptions {
  /** Whether `$4` is literal text if there is no such group. Default: it is an error. */
  readonly keepsUnknownGroups?: boolean;
  /** Whether only the first match is replaced, like `String.replaceFirst`. */
  readonly isFirstOnly?: boolean;
}

/** Returns literal strings and the numbers of groups. Throws PatternError. */
export function parseReplacement(
  replacement: string,
  { groupCount, names }: Omit<ParsedPattern, "root">,
  { keepsUnknownGroups = false }: ReplacementOptions,
): (string | number)[] {
  return [...replacement.matchAll(TOKEN)].flatMap(([token, escaped, digits, name, text]) => {
    if (digits !== undefined) {
      // The longest prefix that is a group: with one group, $12 is that group and a 2.
      let length = digits.length;
      while (length > 0 && Number(digits.slice(0, length)) > groupCount) length--;
      if (length > 0) return [Number(digits.slice(0, length)), digits.slice(length)];
      if (keepsUnknownGroups) return [token];
    }
    const part = name === undefined ? (escaped ?? text) : names.get(name);
    if (part !== undefined) return [part];
    if (token.length > 1) {
      throw new PatternError(`the replacement has ${token}, but the pattern has no such group`);
    }
    throw new PatternError(`the replacement has a stray ${token}; write \\${token} for a literal`);
  });
}
