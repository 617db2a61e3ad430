// Parses the entries of `odradek.topic.policies`: PATTERN:RULE=ALLOWED. The syntax has no commas or
// brackets, because kafka-configs splits a value at the former and removes the latter.

import type { ConfigDefinition } from "./definition.ts";
import { parseConfig } from "./parse.ts";
import { TOPIC_KEYS } from "./tables/topic_keys.ts";
import { invalid, type Validity } from "./validity.ts";

export interface TopicPolicy {
  /** The entry as it was written. */
  readonly text: string;
  readonly pattern: string;
  /** `deletion`, `record.deletion`, `name`, `partitions`, `replicas`, or a topic config. */
  readonly rule: string;
  /** The allowed names or values of a rule that is not numeric. */
  readonly values: readonly string[];
  /** The allowed values of a numeric rule. */
  readonly ranges: readonly PolicyRange[];
}

interface PolicyRange {
  readonly min: number;
  readonly max: number;
}

type Allowed = Pick<TopicPolicy, "values" | "ranges">;

const DEFINITIONS = new Map<string, ConfigDefinition>(Object.entries(TOPIC_KEYS));
const NAME_PATTERN = /^[\w.*-]+$/;
const NUMBER = /^-?\d+(\.\d+)?$/;
const RULES = "deletion, record.deletion, name, partitions, replicas or a topic config";

export const TOPIC_POLICIES: Validity = {
  notation: "PATTERN:RULE=ALLOWED",
  words: "a list of PATTERN:RULE=ALLOWED",
  problem(name, value) {
    for (const entry of [value].flat().map(String)) {
      const policy = parseTopicPolicy(entry);
      if (typeof policy === "string") return invalid(name, entry, policy);
    }
    return undefined;
  },
};

/** Returns the policy, or why the entry is invalid. */
export function parseTopicPolicy(text: string): TopicPolicy | string {
  const parts = /^([^:]+):([^=]+)=(.+)$/.exec(text)?.slice(1) ?? [];
  const [pattern, rule, list] = parts.map((part) => part.trim());
  if (!pattern || !rule || !list) {
    return "expected PATTERN:RULE=ALLOWED, such as prod.*:replicas=3..5";
  }
  const alternatives = list.split("|").map((one) => one.trim());
  const allowed = patternProblem([pattern]) ?? parseAllowed(rule, alternatives);
  return typeof allowed === "string" ? allowed : { text, pattern, rule, ...allowed };
}

/** A negative retention is unlimited, so it satisfies every minimum and exceeds every maximum. */
export function policyNumber(rule: string, text: string): number {
  const number = Number(text);
  return number < 0 && (rule === "retention.ms" || rule === "retention.bytes") ? Infinity : number;
}

function patternProblem(patterns: readonly string[]): string | undefined {
  // Read literally, the regular expression for "all topics" would silently match none.
  const wrong = patterns.find((one) => !NAME_PATTERN.test(one) || one.startsWith(".*"));
  if (wrong === undefined) return undefined;
  return `"${wrong}" is not a topic pattern: use a name in which * stands for any characters`;
}

function parseAllowed(rule: string, values: readonly string[]): Allowed | string {
  if (rule === "deletion" || rule === "record.deletion") {
    return values.join() === "deny" ? { values: [], ranges: [] } : `expected ${rule}=deny`;
  }
  if (rule === "name") return patternProblem(values) ?? { values, ranges: [] };
  if (rule === "partitions" || rule === "replicas") return parseRanges(rule, values);
  const definition = DEFINITIONS.get(rule);
  if (definition === undefined) return `unknown rule ${rule}: expected ${RULES}`;
  if (rule.endsWith(".throttled.replicas")) return "reassignments must be able to set throttles";
  if (["int", "long", "double"].includes(definition.type)) return parseRanges(rule, values);
  const canonical: string[] = [];
  for (const value of values) {
    const parsed = parseConfig(definition, value);
    if (!parsed.ok) return parsed.problem;
    canonical.push(parsed.text);
  }
  return { values: canonical, ranges: [] };
}

function parseRanges(rule: string, texts: readonly string[]): Allowed | string {
  const ranges: PolicyRange[] = [];
  for (const text of texts) {
    const [from = "", to = from, ...more] = text.split("..");
    const limits = [from, to].filter((limit) => limit !== "");
    if (more.length > 0 || limits.length === 0 || !limits.every((limit) => NUMBER.test(limit))) {
      return `"${text}" is not a number or a range such as 1..5, 3.. or ..100`;
    }
    const min = from === "" ? -Infinity : policyNumber(rule, from);
    const max = to === "" ? Infinity : policyNumber(rule, to);
    if (min > max) return `the range ${text} is empty`;
    ranges.push({ min, max });
  }
  return { values: [], ranges };
}
