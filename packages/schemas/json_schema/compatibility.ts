// Whether a reader's JSON Schema accepts every value that a writer's does. An exact answer
// takes exponential time, so each constraint of the reader must follow from a single constraint of
// the writer.

import {
  type Incompatibilities,
  merged,
  type SchemaComparison,
  VisitedPairs,
} from "../comparison.ts";
import { isJsonArray, type JsonNode, type JsonMembers } from "../json.ts";
import { compareConditions, compareContains } from "./conditionals.ts";
import { type Constraint, Constraints, UNCONSTRAINED } from "./constraints.ts";
import { compareArrays, compareObjects } from "./containers.ts";
import type { JsonSchema } from "./json_schema.ts";
import { below, changed, compareScalarKeywords, typesOf } from "./keywords.ts";
import { PropertyPatterns } from "./patterns.ts";
import { compareUnevaluated } from "./unevaluated.ts";

type Choice = Extract<Constraint, { readonly branches: unknown }>;

export function compareJsonSchemas(
  reader: JsonSchema,
  writer: JsonSchema,
  comparison: SchemaComparison,
): Incompatibilities {
  return new JsonSchemaComparer([reader, writer], comparison).accepts(
    reader.root,
    writer.root,
    "#",
  );
}

/** Comparing two schemas takes about as long as this many other steps. */
const STEPS_PER_PAIR = 8;

class JsonSchemaComparer {
  readonly #comparison: SchemaComparison;
  readonly #constraints: Constraints;
  readonly #patterns: PropertyPatterns;
  readonly #strict: JsonSchemaComparer;
  readonly #visited = new VisitedPairs<JsonMembers>();

  constructor(schemas: readonly JsonSchema[], comparison: SchemaComparison) {
    this.#comparison = comparison;
    this.#constraints = new Constraints(schemas, comparison.budget);
    this.#patterns = new PropertyPatterns(comparison.budget);
    this.#strict =
      comparison.policy === "LENIENT"
        ? new JsonSchemaComparer(schemas, { ...comparison, policy: "STRICT" })
        : this;
  }

  accepts(reader: JsonNode, writer: JsonNode, path: string): Incompatibilities {
    return this.#comparison.budget.descend(() => {
      const given = this.#constraints.of(writer);
      if (given[0]?.kind === "false") return [];
      if (given.length === 0) given.push(UNCONSTRAINED);
      const required = this.#constraints.of(reader);
      return merged(required.map((constraint) => this.#followsFromAny(constraint, given, path)));
    });
  }

  /** If it follows from none, the problems are those with the most similar constraint. */
  #followsFromAny(read: Constraint, given: readonly Constraint[], path: string): Incompatibilities {
    this.#comparison.budget.spend(given.length >> 2);
    const { same = [], other = [] } = Object.groupBy(given, ({ kind }) =>
      kind === read.kind ? "same" : "other",
    );
    let closest: Incompatibilities | undefined;
    for (const written of [...same, ...other]) {
      const problems = this.#visited.compare(read.schema, written.schema, () =>
        this.#comparison.budget.descend(() => this.#follows(read, written, path)),
      );
      if (problems.length === 0) return [];
      const isCloser = written.kind === read.kind && problems.length < (closest?.length ?? 0);
      if (closest === undefined || isCloser) closest = problems;
    }
    return closest ?? [];
  }

  #follows(read: Constraint, written: Constraint, path: string): Incompatibilities {
    const comparison = this.#comparison;
    comparison.budget.spend(STEPS_PER_PAIR);
    const pair = { reader: read.schema, writer: written.schema, path, comparison };
    if ("branches" in written) {
      if ("branches" in read) return this.#choices(read, written, path);
      return merged(written.branches.map((branch) => this.accepts(read.schema, branch, path)));
    }
    switch (read.kind) {
      case "keywords":
        return this.#keywords(read.schema, written.schema, path);
      case "anyOf":
      case "oneOf":
        return this.#someBranch(read, written, path);
      case "not": {
        const isWider =
          written.kind === "not" && this.#isAccepted(written.negated, read.negated, path);
        return isWider ? [] : changed(pair, "not");
      }
      case "$ref":
        return written.kind === "$ref" && written.uri === read.uri ? [] : changed(pair, "$ref");
      case "false": {
        const message = `${path} allows no value in ${comparison.readerName}`;
        return [
          { reason: "TYPE_NARROWED", message: `${message}, unlike in ${comparison.writerName}` },
        ];
      }
    }
  }

  #keywords(reader: JsonMembers, writer: JsonMembers, path: string): Incompatibilities {
    const pair = {
      reader,
      writer,
      path,
      comparison: this.#comparison,
      patterns: this.#patterns,
      accepts: this.accepts.bind(this),
    };
    const values = writer.get("enum");
    this.#comparison.budget.spend(isJsonArray(values) ? values.length : 0);
    const problems = compareScalarKeywords(pair);
    // The other keywords of a different type would only add noise.
    if (problems[0]?.reason === "TYPE_CHANGED") return problems.slice(0, 1);
    const types = typesOf(writer);
    const found = merged([
      problems,
      types.includes("object") ? compareObjects(pair) : [],
      types.includes("array") ? compareArrays(pair) : [],
      types.includes("array") ? compareContains(pair) : [],
      compareConditions(pair, this.#strict.accepts.bind(this.#strict)),
    ]);
    return found.length > 0 ? found : compareUnevaluated(pair);
  }

  #isAccepted(reader: JsonNode, writer: JsonNode, path: string): boolean {
    return this.accepts(reader, writer, path).length === 0;
  }

  #someBranch(read: Choice, written: Constraint, path: string): Incompatibilities {
    if (read.branches.some((branch) => this.#isAccepted(branch, written.schema, path))) return [];
    const byType = this.#constraints.byType(written);
    if (byType.length > 0) return merged(byType.map((one) => this.accepts(read.schema, one, path)));
    return this.#noBranch(read, written.schema, path);
  }

  /** Each branch of the writer needs a branch of the reader of its own: a maximum matching. */
  #choices(read: Choice, written: Choice, path: string): Incompatibilities {
    const { readerName, writerName, budget } = this.#comparison;
    if (read.kind === "oneOf" && written.kind === "anyOf" && written.branches.length > 1) {
      const message = `${path} is oneOf in ${readerName}, but anyOf in ${writerName}`;
      return [{ reason: "COMBINED_TYPE_CHANGED", message }];
    }
    const pathOf = (index: number): string => below(path, written.kind, index);
    /** The index of the writer's branch that each branch of the reader is matched with. */
    const owners = new Map<number, number>();
    let next = 0;
    const assign = (index: number, tried: Set<number>): boolean =>
      read.branches.some((_, offset) => {
        // Branches usually keep their order, so the search starts after the last match.
        const candidate = (next + offset) % read.branches.length;
        const [reader, writer] = [read.branches[candidate], written.branches[index]] as [
          JsonNode,
          JsonNode,
        ];
        budget.spend();
        if (tried.has(candidate) || !this.#isAccepted(reader, writer, pathOf(index))) return false;
        tried.add(candidate);
        const owner = owners.get(candidate);
        if (owner !== undefined && !budget.descend(() => assign(owner, tried))) return false;
        owners.set(candidate, index);
        next = candidate + 1;
        return true;
      });
    return merged(
      written.branches.map((branch, index) =>
        assign(index, new Set()) ? [] : this.#noBranch(read, branch, pathOf(index)),
      ),
    );
  }

  /** Also reports what is wrong with the branch that comes closest. */
  #noBranch(read: Choice, writer: JsonNode, path: string): Incompatibilities {
    const { readerName, writerName } = this.#comparison;
    const [closest = []] = read.branches
      .map((branch) => this.accepts(branch, writer, path))
      .filter((problems) => problems.every(({ reason }) => reason !== "TYPE_CHANGED"))
      .sort((a, b) => a.length - b.length);
    const message = `${path} of ${writerName} matches no branch of ${read.kind} in ${readerName}`;
    return merged([closest, [{ reason: "SUM_TYPE_NARROWED", message }]]);
  }
}
