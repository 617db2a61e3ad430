// Matches property names against `patternProperties` in linear time. A JavaScript RegExp from a
// schema could keep the thread busy indefinitely.

import { LinearPattern } from "@odradek/base/patterns/linear_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import type { JsonNode, JsonMembers } from "../json.ts";
import type { Budget } from "../limits.ts";
import { objectAt } from "./keywords.ts";

/** What compiling a pattern of the largest allowed size costs. */
const STEPS_PER_PATTERN = 2000;

export class PropertyPatterns {
  readonly #budget: Budget;
  /** Undefined for a pattern with lookarounds or backreferences, which then matches no name. */
  readonly #compiled = new Map<string, LinearPattern | undefined>();

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** The schema of the first pattern that occurs in `name`. */
  find(schema: JsonMembers, name: string): JsonNode | undefined {
    return this.matching(schema, name).next().value;
  }

  /** The schemas of all patterns that occur in `name`. */
  *matching(schema: JsonMembers, name: string): Generator<JsonNode, undefined> {
    for (const [pattern, subschema] of objectAt(schema, "patternProperties")) {
      if (this.#matches(pattern, name)) yield subschema;
    }
  }

  #matches(source: string, name: string): boolean {
    this.#budget.spendOn(name);
    if (!this.#compiled.has(source)) this.#compiled.set(source, this.#compile(source));
    const matching = this.#compiled.get(source)?.match(name);
    if (matching === undefined) return false;
    for (;;) {
      const { done, value } = matching.next();
      if (done === true) return value;
      this.#budget.spend(value);
    }
  }

  #compile(source: string): LinearPattern | undefined {
    this.#budget.spend(STEPS_PER_PATTERN + source.length);
    try {
      return new LinearPattern(`(?s:.*)(?:${source})(?s:.*)`, { isLenient: true });
    } catch (error) {
      if (error instanceof PatternError) return undefined;
      throw error;
    }
  }
}
