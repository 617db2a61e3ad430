// Rewrites `unevaluatedProperties` and `unevaluatedItems` as `additionalProperties` and `items`, by
// listing the members that a schema and its in-place subschemas evaluate.

import { type Incompatibilities, merged } from "../comparison.ts";
import { isJsonArray, isJsonObject, type JsonMembers, type JsonNode } from "../json.ts";
import type { Budget } from "../limits.ts";
import { type ContainerPair, tupleOf } from "./containers.ts";
import type { JsonSchema } from "./json_schema.ts";
import { below, changed, objectAt } from "./keywords.ts";

/** Synthetic keywords: the declarations of members that only some branches evaluate. */
const CONDITIONAL = {
  properties: "conditionalProperties",
  patternProperties: "conditionalPatterns",
} as const;
const LISTS = ["properties", "patternProperties"] as const;
const UNEVALUATED = ["unevaluatedProperties", "unevaluatedItems"] as const;

export interface UnevaluatedContext {
  readonly references: JsonSchema["references"];
  readonly budget: Budget;
}

/** The subschemas that apply to the same value as a schema. */
interface InPlace {
  /** The schema itself comes first. */
  readonly always: readonly JsonMembers[];
  readonly sometimes: readonly JsonMembers[];
}

export function hasUnevaluated(keywords: JsonMembers): boolean {
  return UNEVALUATED.some((keyword) => keywords.has(keyword));
}

/** `keywords`: the assertions of `node`. A keyword that cannot be rewritten remains in them. */
export function rewriteUnevaluated(
  node: JsonMembers,
  keywords: Map<string, JsonNode>,
  context: UnevaluatedContext,
): void {
  const always = closure(node, context, false);
  const sometimes = [...closure(node, context, true).difference(always)];
  const inPlace = { always: [...always], sometimes };
  // Each constraint of a reader must follow from this one alone, so it repeats these.
  const type = inPlace.always.find((one) => one.has("type"))?.get("type");
  if (type !== undefined) keywords.set("type", type);
  keywords.set(
    "required",
    inPlace.always.flatMap((one) => arrayAt(one, "required")),
  );
  rewriteProperties(keywords, inPlace, context.budget);
  rewriteItems(keywords, inPlace, context.budget);
}

function closure(
  node: JsonMembers,
  { references, budget }: UnevaluatedContext,
  includesBranches: boolean,
): Set<JsonMembers> {
  const parts = new Set([node]);
  for (const part of parts) {
    const branches = includesBranches ? branchesOf(part) : [];
    for (const one of [references.get(part)?.target, ...arrayAt(part, "allOf"), ...branches]) {
      budget.spend();
      if (isJsonObject(one)) parts.add(one);
    }
  }
  return parts;
}

function branchesOf(schema: JsonMembers): (JsonNode | undefined)[] {
  return [
    ...["anyOf", "oneOf"].flatMap((keyword) => arrayAt(schema, keyword)),
    ...["if", "then", "else"].map((keyword) => schema.get(keyword)),
    ...objectAt(schema, "dependentSchemas").values(),
  ];
}

function rewriteProperties(
  keywords: Map<string, JsonNode>,
  inPlace: InPlace,
  budget: Budget,
): void {
  const { always, sometimes } = inPlace;
  const rest = keywords.get("unevaluatedProperties");
  const evaluatesAll = (one: JsonMembers): boolean =>
    one.has("additionalProperties") || (one !== always[0] && one.has("unevaluatedProperties"));
  if (always.some(evaluatesAll)) return void keywords.delete("unevaluatedProperties");
  if (rest === undefined || sometimes.some(evaluatesAll)) return;
  for (const list of LISTS) {
    const conditional = declarations(sometimes, list, budget);
    const members = new Map<string, JsonNode>(conditional.keys().map((name) => [name, true]));
    for (const [name, schemas] of declarations(always, list, budget)) {
      members.set(name, allOf(schemas));
      conditional.delete(name);
    }
    keywords.set(list, members).set(CONDITIONAL[list], conditional);
  }
  keywords.set("additionalProperties", rest).delete("unevaluatedProperties");
}

function declarations(
  parts: readonly JsonMembers[],
  list: string,
  budget: Budget,
): Map<string, JsonNode[]> {
  const byName = new Map<string, JsonNode[]>();
  for (const [name, schema] of parts.values().flatMap((part) => objectAt(part, list))) {
    budget.spend();
    const known = byName.get(name);
    if (known === undefined) byName.set(name, [schema]);
    else known.push(schema);
  }
  return byName;
}

function rewriteItems(keywords: Map<string, JsonNode>, inPlace: InPlace, budget: Budget): void {
  const { always, sometimes } = inPlace;
  const rest = keywords.get("unevaluatedItems");
  const evaluatesAll = (one: JsonMembers): boolean =>
    one.has(isJsonArray(one.get("items")) ? "additionalItems" : "items") ||
    (one !== always[0] && one.has("unevaluatedItems"));
  if (always.some(evaluatesAll)) return void keywords.delete("unevaluatedItems");
  const dependsOnValue =
    sometimes.some((one) => evaluatesAll(one) || tupleOf(one).length > 0) ||
    [...always, ...sometimes].some((one) => one.has("contains"));
  if (rest === undefined || dependsOnValue) return;
  const items: JsonNode[][] = [];
  for (const [i, schema] of always.values().flatMap((one) => tupleOf(one).entries())) {
    budget.spend();
    (items[i] ??= []).push(schema);
  }
  keywords.set("prefixItems", items.map(allOf)).set("items", rest).delete("unevaluatedItems");
}

/** Compares what `rewriteUnevaluated` could not express in other keywords. */
export function compareUnevaluated(pair: ContainerPair): Incompatibilities {
  const { reader, writer, path, accepts } = pair;
  const remaining = UNEVALUATED.filter((keyword) => reader.has(keyword)).map((keyword) => {
    const problems = accepts(reader.get(keyword) ?? true, writer.get(keyword) ?? true, path);
    return problems.length === 0 ? [] : changed(pair, keyword);
  });
  return merged([...remaining, ...LISTS.map((list) => compareConditional(pair, list))]);
}

/** A member that the writer lists must be evaluated by as many branches of the reader. */
function compareConditional(pair: ContainerPair, list: (typeof LISTS)[number]): Incompatibilities {
  const { readerName, writerName, policy } = pair.comparison;
  if (policy === "LENIENT") return [];
  const read = objectAt(pair.reader, CONDITIONAL[list]);
  const written = objectAt(pair.writer, CONDITIONAL[list]);
  const isNarrowed = (name: string): boolean =>
    written.has(name)
      ? arrayAt(read, name).length < arrayAt(written, name).length
      : objectAt(pair.writer, list).has(name);
  const problem = `is allowed in fewer cases in ${readerName} than in ${writerName}`;
  return [...read.keys()].filter(isNarrowed).map((name) => ({
    reason: "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
    message: `${below(pair.path, list, name)} ${problem}`,
  }));
}

function allOf(schemas: readonly JsonNode[]): JsonNode {
  return schemas.length === 1 ? (schemas[0] as JsonNode) : new Map([["allOf", schemas]]);
}

function arrayAt(schema: JsonMembers, keyword: string): readonly JsonNode[] {
  const value = schema.get(keyword);
  return isJsonArray(value) ? value : [];
}
