// Rewrites `unevaluatedProperties` and `unevaluatedItems` as `additionalProperties` and `items`, by
// listing the members that a schema and its in-place subschemas evaluate.

import { type Incompatibilities, merged } from "../comparison.ts";
import type { JsonMembers, JsonNode } from "../json.ts";
import type { ContainerPair } from "./containers.ts";
import {
  additionalKeyword,
  allOf,
  arrayAt,
  type Evaluations,
  evaluationsOf,
  type Guarded,
  inPlaceSchemas,
  REST,
  restOf,
  type UnevaluatedContext,
  type UnevaluatedKeyword,
} from "./evaluations.ts";
import { below, changed, typesOf } from "./keywords.ts";

const UNEVALUATED = ["unevaluatedProperties", "unevaluatedItems"] as const;

/** `stored`: a synthetic keyword that holds the Evaluations, if any of them is conditional. */
const KINDS = {
  unevaluatedProperties: { type: "object", noun: "PROPERTY", stored: "evaluatedProperties" },
  unevaluatedItems: { type: "array", noun: "ITEM", stored: "evaluatedItems" },
} as const;

export function hasUnevaluated(keywords: JsonMembers): boolean {
  return UNEVALUATED.some((keyword) => keywords.has(keyword));
}

/** `keywords`: the assertions of `node`. A keyword that cannot be rewritten remains in them. */
export function rewriteUnevaluated(
  node: JsonMembers,
  keywords: Map<string, JsonNode>,
  context: UnevaluatedContext,
): void {
  const parts = inPlaceSchemas(node, context);
  const always = unconditional(parts);
  // Each constraint of a reader must follow from this one alone, so it repeats these.
  const type = always.find((one) => one.has("type"))?.get("type");
  if (type !== undefined) keywords.set("type", type);
  keywords.set(
    "required",
    always.flatMap((one) => arrayAt(one, "required")),
  );
  for (const keyword of UNEVALUATED.filter((one) => keywords.has(one))) {
    const evaluations = evaluationsOf(parts, keyword, context.budget);
    const rests = unconditional(evaluations.get(REST)?.get("") ?? []);
    if (rests.length > 0 || node.has(additionalKeyword(node, keyword))) keywords.delete(keyword);
    else rewrite(keywords, keyword, evaluations);
  }
}

function rewrite(
  keywords: Map<string, JsonNode>,
  keyword: UnevaluatedKeyword,
  evaluations: Evaluations,
): void {
  const all = [...evaluations.values()].flatMap((byName) => [...byName.values()].flat());
  const isConditional = unconditional(all).length < all.length;
  if (isConditional) keywords.set(KINDS[keyword].stored, evaluations);
  const members = (list: string): JsonMembers =>
    new Map(
      evaluations
        .get(list)
        ?.entries()
        .map(([name, some]) => [name, allOf(unconditional(some))]),
    );
  const rest = keywords.get(keyword) ?? true;
  if (keyword === "unevaluatedItems") {
    if (isConditional) return;
    keywords.set("prefixItems", [...members("items").values()]).set("items", rest);
  } else {
    if (evaluations.has(REST)) return;
    for (const list of ["properties", "patternProperties"]) keywords.set(list, members(list));
    keywords.set("additionalProperties", rest);
  }
  keywords.delete(keyword);
}

function unconditional<Schema>(all: readonly Guarded<Schema>[]): Schema[] {
  return all.filter(([, condition]) => condition === true).map(([schema]) => schema);
}

/** Compares what `rewriteUnevaluated` could not express in other keywords. */
export function compareUnevaluated(pair: ContainerPair): Incompatibilities {
  return merged(UNEVALUATED.map((keyword) => compareEvaluations(pair, keyword)));
}

/** Whenever the writer evaluates a member, the reader must too, or else accept it unevaluated. */
function compareEvaluations(pair: ContainerPair, keyword: UnevaluatedKeyword): Incompatibilities {
  const { reader, writer, path, accepts } = pair;
  const { readerName, writerName, policy, budget } = pair.comparison;
  const { type, noun, stored } = KINDS[keyword];
  const read = reader.get(stored) as Evaluations | undefined;
  if (read === undefined || !typesOf(writer).includes(type)) return [];
  if (policy === "LENIENT" && type === "object") return [];
  const fitsRest = (schema: JsonNode): boolean =>
    accepts(restOf(reader, keyword) ?? true, schema, path).length === 0;
  if (!fitsRest(restOf(writer, keyword) ?? true)) return changed(pair, keyword);
  const written =
    (writer.get(stored) as Evaluations | undefined) ??
    evaluationsOf([[writer, writer]], keyword, budget);
  const problem = `is allowed in fewer cases in ${readerName} than in ${writerName}`;
  for (const [list, byName] of written) {
    for (const [name, cases] of byName) {
      const byPattern = list === "properties" ? pair.patterns.find(read, name) : undefined;
      const candidates = [
        read.get(list)?.get(name),
        byPattern as Guarded[] | undefined,
        read.get(REST)?.get(""),
      ].flatMap((some) => some ?? []);
      budget.spend(candidates.length);
      if (
        coversAll(
          pair,
          candidates,
          cases.filter(([schema]) => !fitsRest(schema)),
        )
      )
        continue;
      const message = `${name === "" ? below(path, list) : below(path, list, name)} ${problem}`;
      return [{ reason: `${noun}_REMOVED_FROM_CLOSED_CONTENT_MODEL`, message }];
    }
  }
  return [];
}

/** Whether each of the writer's conditions implies one of the reader's. */
function coversAll(
  { accepts, path }: ContainerPair,
  read: readonly Guarded[],
  written: readonly Guarded[],
): boolean {
  // Branches usually keep their order, so each search starts after the last match.
  let next = 0;
  return written.every(([, condition]) =>
    read.some(() => {
      const [, required] = read[next++ % read.length] as Guarded;
      return accepts(required, condition, path).length === 0;
    }),
  );
}
