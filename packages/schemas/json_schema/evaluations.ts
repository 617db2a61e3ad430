// Finds the subschemas that apply to the same value as a schema, and the members they evaluate.

import { isJsonArray, isJsonObject, type JsonMembers, type JsonNode } from "../json.ts";
import type { Budget } from "../limits.ts";
import { tupleOf } from "./containers.ts";
import type { JsonSchema } from "./json_schema.ts";
import { objectAt } from "./keywords.ts";

export type UnevaluatedKeyword = "unevaluatedProperties" | "unevaluatedItems";

export interface UnevaluatedContext {
  readonly references: JsonSchema["references"];
  readonly budget: Budget;
}

/** A schema that applies if the value, or a member's container, satisfies the condition. */
export type Guarded<Schema = JsonNode> = readonly [schema: Schema, condition: JsonNode];

/** By keyword, then by name, pattern or index. `contains` and REST have the one name "". */
export type Evaluations = ReadonlyMap<string, ReadonlyMap<string, readonly Guarded[]>>;

/** Stands for the keywords that evaluate all remaining members. */
export const REST = "*";

/** The schema itself comes first. The condition is `true` for those that always apply. */
export function inPlaceSchemas(
  root: JsonMembers,
  { references, budget }: UnevaluatedContext,
): Guarded<JsonMembers>[] {
  const found: Guarded<JsonMembers>[] = [];
  const applied = new Set<JsonNode>();
  const visit = (node: JsonNode, condition: JsonNode): void => {
    const pending = [node];
    const parts: JsonMembers[] = [];
    for (const part of pending) {
      budget.spend();
      if (!isJsonObject(part) || applied.has(part)) continue;
      applied.add(part);
      parts.push(part);
      found.push([part, condition]);
      pending.push(references.get(part)?.target ?? true);
      for (const member of arrayAt(part, "allOf")) pending.push(member);
    }
    for (const [branch, guard] of parts.flatMap(branchesOf)) {
      budget.descend(() => visit(branch, allOf([condition, guard])));
    }
    for (const part of parts) applied.delete(part);
  };
  visit(root, true);
  return found;
}

function branchesOf(schema: JsonMembers): Guarded[] {
  const choices = [...arrayAt(schema, "anyOf"), ...arrayAt(schema, "oneOf")];
  const branches = choices.map((one): Guarded => [one, one]);
  for (const [name, dependent] of objectAt(schema, "dependentSchemas")) {
    branches.push([
      dependent,
      new Map<string, JsonNode>().set("type", "object").set("required", [name]),
    ]);
  }
  const condition = schema.get("if");
  if (condition === undefined) return branches;
  return [
    ...branches,
    [condition, condition],
    [schema.get("then") ?? true, condition],
    [schema.get("else") ?? true, new Map([["not", condition]])],
  ];
}

/** The first part owns `keyword`, so its own rest is not included. */
export function evaluationsOf(
  parts: readonly Guarded<JsonMembers>[],
  keyword: UnevaluatedKeyword,
  budget: Budget,
): Evaluations {
  const evaluations = new Map<string, Map<string, Guarded[]>>();
  const add = (list: string, name: string, evaluation: Guarded): void => {
    budget.spend();
    const byName = evaluations.getOrInsertComputed(list, () => new Map());
    byName.getOrInsert(name, []).push(evaluation);
  };
  for (const [index, [part, condition]] of parts.entries()) {
    const rest = restOf(part, keyword);
    if (index > 0 && rest !== undefined) add(REST, "", [rest, condition]);
    for (const [list, name, schema] of membersOf(part, keyword)) {
      const guard = list === "contains" ? allOf([condition, new Map([[list, schema]])]) : condition;
      add(list, name, [schema, guard]);
    }
  }
  return evaluations;
}

function* membersOf(
  schema: JsonMembers,
  keyword: UnevaluatedKeyword,
): Generator<[list: string, name: string, schema: JsonNode]> {
  if (keyword === "unevaluatedProperties") {
    for (const list of ["properties", "patternProperties"]) {
      for (const [name, member] of objectAt(schema, list)) yield [list, name, member];
    }
    return;
  }
  for (const [index, item] of tupleOf(schema).entries()) yield ["items", String(index), item];
  const contained = schema.get("contains");
  if (contained !== undefined) yield ["contains", "", contained];
}

/** The keyword that takes precedence over `keyword` in a schema. */
export function additionalKeyword(schema: JsonMembers, keyword: UnevaluatedKeyword): string {
  if (keyword === "unevaluatedProperties") return "additionalProperties";
  return isJsonArray(schema.get("items")) ? "additionalItems" : "items";
}

/** The schema of the members that `schema` does not list. */
export function restOf(schema: JsonMembers, keyword: UnevaluatedKeyword): JsonNode | undefined {
  return schema.get(additionalKeyword(schema, keyword)) ?? schema.get(keyword);
}

export function allOf(schemas: readonly JsonNode[]): JsonNode {
  return schemas.length < 2 ? (schemas[0] ?? true) : new Map([["allOf", schemas]]);
}

export function arrayAt(schema: JsonMembers, keyword: string): readonly JsonNode[] {
  const value = schema.get(keyword);
  return isJsonArray(value) ? value : [];
}
