// Subscriptions by regular expression. Patterns have RE2's syntax and match whole topic names, in
// time linear in the length of the name.

import { compareStrings, type Steps, sortSteps, WorkMeter } from "@odradek/base/steps";
import { LinearPattern } from "@odradek/base/patterns/linear_pattern";
import type { PatternOptions } from "@odradek/base/patterns/parser";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import type { ClusterImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";

/** Characters of a pattern, which is compiled without a pause. */
export const PATTERN_LENGTH_MAX = 4096;
/**
 * Automaton states visited for one pattern over all topics: a few CPU seconds. A usual pattern
 * visits one per character, which allows more than a million topics.
 */
const WORK_MAX = 50_000_000;
const QUOTED_LENGTH_MAX = 200;

/** Throws a Refusal with INVALID_REGULAR_EXPRESSION if a member may not subscribe to a pattern. */
export function checkTopicPattern(pattern: string): void {
  compile(pattern);
}

/**
 * The sorted names of the topics that match. Throws a Refusal with INVALID_REGULAR_EXPRESSION if
 * the pattern is invalid, which a stored one can be, or exceeds `workMax`.
 */
export function* matchTopics(
  pattern: string,
  image: ClusterImage,
  workMax = WORK_MAX,
): Steps<string[]> {
  const compiled = compile(pattern, { isLenient: true });
  const meter = new WorkMeter();
  const names: string[] = [];
  let total = 0;
  for (const [name] of image.topicIds) {
    const matching = compiled.match(name);
    for (let step = matching.next(); ; step = matching.next()) {
      const work = step.done === true ? 1 : step.value;
      total += work;
      for (let isDue = meter.isDue(work); isDue; isDue = meter.isDue(0)) yield;
      if (step.done !== true) continue;
      if (step.value) names.push(name);
      break;
    }
    if (total > workMax) {
      const topics = image.topicIds.size;
      throw invalid(pattern, `it is too expensive to match against ${topics} topics; simplify it`);
    }
  }
  return yield* sortSteps(names, compareStrings);
}

function compile(pattern: string, options?: PatternOptions): LinearPattern {
  if (pattern.length > PATTERN_LENGTH_MAX) {
    const limit = `it has ${pattern.length} characters and the limit is ${PATTERN_LENGTH_MAX}`;
    throw invalid(pattern, `${limit}; subscribe to topics by name instead`);
  }
  try {
    return new LinearPattern(pattern, options);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    throw invalid(pattern, error.message);
  }
}

function invalid(pattern: string, reason: string): Refusal {
  const isLong = pattern.length > QUOTED_LENGTH_MAX;
  const quoted = isLong ? `${pattern.slice(0, QUOTED_LENGTH_MAX)}…` : pattern;
  return new Refusal(
    "INVALID_REGULAR_EXPRESSION",
    `Invalid subscription pattern \`${quoted}\`: ${reason}`,
  );
}
