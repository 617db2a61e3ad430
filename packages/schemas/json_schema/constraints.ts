// Splits a schema into constraints that must all hold: `allOf` and `$ref` are flattened, and each
// `anyOf`, `oneOf` and `not` stands alone. Each constraint is again a schema.

import { isJsonArray, isJsonObject, type JsonNode, type JsonMembers } from "../json.ts";
import type { Budget } from "../limits.ts";
import type { JsonSchema } from "./json_schema.ts";
import { isAssertion } from "./keywords.ts";
import { hasUnevaluated, rewriteUnevaluated } from "./unevaluated.ts";

export type Constraint = { readonly schema: JsonMembers } & (
  | { readonly kind: "keywords" | "false" }
  | { readonly kind: "anyOf" | "oneOf"; readonly branches: readonly JsonNode[] }
  | { readonly kind: "not"; readonly negated: JsonNode }
  /** A `$ref` whose target is not known. */
  | { readonly kind: "$ref"; readonly uri: JsonNode }
);

export const UNCONSTRAINED: Constraint = { kind: "keywords", schema: new Map() };
const IMPOSSIBLE: Constraint = { kind: "false", schema: new Map([["not", true]]) };

export class Constraints {
  readonly #references: JsonSchema["references"];
  readonly #budget: Budget;
  readonly #own = new Map<JsonMembers, readonly Constraint[]>([[IMPOSSIBLE.schema, [IMPOSSIBLE]]]);

  constructor(schemas: readonly JsonSchema[], budget: Budget) {
    this.#references = new Map(schemas.flatMap(({ references }) => [...references]));
    this.#budget = budget;
  }

  /** Returns none for a schema that accepts everything. */
  of(schema: JsonNode): Constraint[] {
    const constraints: Constraint[] = [];
    const parts = new Set([schema]);
    for (const part of parts) {
      this.#budget.spend();
      if (part === false) return [IMPOSSIBLE];
      if (!isJsonObject(part)) continue;
      const reference = this.#references.get(part);
      constraints.push(...this.#ownConstraints(part));
      if (reference?.target !== undefined) parts.add(reference.target);
      const members = reference?.ignoresSiblings ? undefined : part.get("allOf");
      if (isJsonArray(members)) for (const member of members) parts.add(member);
    }
    return constraints;
  }

  /** The constraint with one type of its `type` array each, or nothing if it has no such array. */
  byType({ kind, schema }: Constraint): JsonNode[] {
    const types = schema.get("type");
    if (kind !== "keywords" || !isJsonArray(types) || types.length < 2) return [];
    this.#budget.spend(types.length * schema.size);
    return types.map((type) => new Map(schema).set("type", type));
  }

  /** Cached, because comparisons recognize a recursive schema by the identity of its parts. */
  #ownConstraints(node: JsonMembers): readonly Constraint[] {
    const known = this.#own.get(node);
    if (known !== undefined) return known;
    const constraints = this.#split(node);
    this.#own.set(node, constraints);
    for (const constraint of constraints) this.#own.set(constraint.schema, [constraint]);
    return constraints;
  }

  #split(node: JsonMembers): Constraint[] {
    const constraints: Constraint[] = [];
    const only = (keyword: string): JsonMembers => new Map([[keyword, node.get(keyword) ?? null]]);
    const reference = this.#references.get(node);
    if (reference !== undefined && reference.target === undefined) {
      constraints.push({ kind: "$ref", schema: only("$ref"), uri: node.get("$ref") ?? null });
    }
    if (reference?.ignoresSiblings) return constraints;
    const keywords = new Map([...node].filter(([keyword, value]) => isAssertion(keyword, value)));
    if (hasUnevaluated(keywords)) {
      rewriteUnevaluated(node, keywords, { references: this.#references, budget: this.#budget });
    }
    if (keywords.size > 0) constraints.push({ kind: "keywords", schema: keywords });
    for (const kind of ["anyOf", "oneOf"] as const) {
      const branches = node.get(kind);
      if (isJsonArray(branches)) constraints.push({ kind, schema: only(kind), branches });
    }
    const negated = node.get("not");
    if (negated !== undefined) constraints.push({ kind: "not", schema: only("not"), negated });
    return constraints;
  }
}
