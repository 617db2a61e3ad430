// `ssl.principal.mapping.rules` (KIP-371): maps the distinguished name of a certificate to a user
// name. The first rule that matches the whole name applies; if none does, authentication fails.

import { JavaPattern } from "@odradek/base/patterns/java/java_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";

const RULE = /\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?)|)\s*(?:,|$)/y;

/** Returns the user name for a distinguished name; undefined: no rule matches. */
export type PrincipalMapping = (name: string) => string | undefined;

/** Thrown for a rule that is invalid or has no exact translation from Java. */
export class BadMappingRule extends Error {}

/** Reads the rules. Throws BadMappingRule. */
export function readMappingRules(text: string): PrincipalMapping {
  const rules = readRules(text.trim());
  return (name) => {
    for (const rule of rules) {
      const mapped = rule.map(name);
      if (mapped !== undefined) return mapped;
    }
    return undefined;
  };
}

/** The numbers, from 1, of the rules that keep a `$n` literally because the group is missing. */
export function rulesWithMissingGroups(text: string): number[] {
  try {
    return readRules(text.trim()).flatMap((rule, i) => (rule.hasMissingGroup ? i + 1 : []));
  } catch (error) {
    // An invalid rule is an error wherever the rules are used.
    if (error instanceof BadMappingRule) return [];
    throw error;
  }
}

interface Rule {
  readonly map: PrincipalMapping;
  readonly hasMissingGroup: boolean;
}

function readRules(text: string): Rule[] {
  const rules: Rule[] = [];
  for (let at = 0; at < text.length;) {
    RULE.lastIndex = at;
    const found = RULE.exec(text);
    if (found === null) {
      const rest = text.slice(at, at + 60).trim();
      throw new BadMappingRule(`"${rest}" is neither DEFAULT nor RULE:pattern/replacement/`);
    }
    const [whole, isDefault, pattern, replacement = "", toCase = ""] = found;
    if (isDefault !== undefined) rules.push({ map: (name) => name, hasMissingGroup: false });
    else if (pattern !== undefined) rules.push(readRule(pattern, replacement, toCase));
    at += Math.max(1, whole.length);
  }
  return rules;
}

function readRule(source: string, replacement: string, toCase: string): Rule {
  try {
    const pattern = new JavaPattern(source);
    // Kafka takes $4 literally if the pattern has fewer groups, but fails if it has none.
    const replace = pattern.replacer(replacement, { keepsUnknownGroups: pattern.groupCount > 0 });
    // A number is read as its longest prefix that is a group, so the first digit decides.
    const digits = [...replacement.matchAll(/\\.|\$(\d)/gs)].flatMap(([, digit]) => digit ?? []);
    return {
      map: (name) => (pattern.matches(name) ? inCase(replace(name), toCase) : undefined),
      hasMissingGroup: digits.some((digit) => Number(digit) > pattern.groupCount),
    };
  } catch (cause) {
    if (!(cause instanceof PatternError)) throw cause;
    const rule = `RULE:${source}/${replacement}/`;
    throw new BadMappingRule(`${rule} cannot be used: ${cause.message}`, { cause });
  }
}

export function inCase(name: string, toCase: string): string {
  if (toCase === "") return name;
  return toCase === "L" ? name.toLowerCase() : name.toUpperCase();
}
