// Compares the keywords of two JSON Schemas that hold no subschemas: types, values and bounds.

import type { Incompatibilities, SchemaComparison } from "../comparison.ts";
import { excerpt } from "../invalid_schema.ts";
import {
  isJsonArray,
  isJsonObject,
  type JsonNode,
  JsonNumber,
  type JsonMembers,
  printJson,
  withSortedKeys,
} from "../json.ts";

/** Two schemas at the same position. */
export interface KeywordPair {
  readonly reader: JsonMembers;
  readonly writer: JsonMembers;
  /** Such as "#/properties/total". */
  readonly path: string;
  readonly comparison: SchemaComparison;
}

const TYPES = ["null", "boolean", "number", "integer", "string", "array", "object"];

/** By the type that they apply to: the keywords of a lower and an upper limit on its size. */
const SIZE_KEYWORDS = {
  string: ["minLength", "maxLength"],
  array: ["minItems", "maxItems"],
  object: ["minProperties", "maxProperties"],
} as const;

/** Their targets depend on the evaluation path, so they may only be kept or dropped. */
const DYNAMIC_REFERENCES = ["$dynamicRef", "$recursiveRef"];

const ASSERTIONS = new Set<string>([
  ...["type", "enum", "const", "pattern", "uniqueItems", "multipleOf"],
  ...["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"],
  ...["items", "prefixItems", "additionalItems"],
  ...["properties", "patternProperties", "additionalProperties", "propertyNames", "required"],
  ...["dependencies", "dependentRequired", "dependentSchemas"],
  ...Object.values(SIZE_KEYWORDS).flat(),
  ...["if", "then", "else", "contains", "minContains", "maxContains"],
  ...["unevaluatedProperties", "unevaluatedItems", ...DYNAMIC_REFERENCES],
]);

/** Whether a keyword can reject a value. `format` counts as an annotation. */
export function isAssertion(keyword: string, value: JsonNode): boolean {
  return ASSERTIONS.has(keyword) && (value !== true || !/^(additional|unevaluated)/.test(keyword));
}

/** The types of the values that a schema may accept. */
export function typesOf(schema: JsonMembers): readonly JsonNode[] {
  const type = schema.get("type") ?? TYPES;
  const declared = isJsonArray(type) ? type : [type];
  const values = valuesOf(schema);
  if (values === undefined) return declared;
  return [...new Set(values.map(typeOfValue))].filter((one) => includesType(declared, one));
}

function includesType(types: readonly JsonNode[], type: JsonNode): boolean {
  return types.includes(type) || (type === "integer" && types.includes("number"));
}

function valuesOf(schema: JsonMembers): readonly JsonNode[] | undefined {
  const [constant, values] = [schema.get("const"), schema.get("enum")];
  if (constant !== undefined) return [constant];
  return isJsonArray(values) ? values : undefined;
}

function typeOfValue(value: JsonNode): string {
  if (value instanceof JsonNumber) return Number.isInteger(value.value) ? "integer" : "number";
  if (isJsonArray(value)) return "array";
  return value === null ? "null" : typeof value;
}

/** Keywords are compared only for the types that the writer allows. */
export function compareScalarKeywords(pair: KeywordPair): Incompatibilities {
  const types = typesOf(pair.writer);
  const isNumeric = types.includes("number") || types.includes("integer");
  return [
    ...compareTypes(pair, types),
    ...compareValues(pair),
    ...(isNumeric ? compareNumbers(pair) : []),
    ...Object.entries(SIZE_KEYWORDS).flatMap(([type, keywords]) =>
      types.includes(type) ? compareSizes(pair, keywords) : [],
    ),
    ...(types.includes("string") ? unchanged(pair, "pattern") : []),
    ...(types.includes("array") && pair.reader.get("uniqueItems") === true
      ? unchanged(pair, "uniqueItems")
      : []),
    ...DYNAMIC_REFERENCES.flatMap((keyword) => unchanged(pair, keyword)),
  ];
}

function compareTypes(pair: KeywordPair, written: readonly JsonNode[]): Incompatibilities {
  const declared = pair.reader.get("type");
  if (declared === undefined) return [];
  const read = isJsonArray(declared) ? TYPES.filter((type) => declared.includes(type)) : [declared];
  if (written.every((type) => includesType(read, type))) return [];
  const overlaps = TYPES.some((type) => includesType(read, type) && includesType(written, type));
  return changed(pair, "type", overlaps ? "TYPE_NARROWED" : "TYPE_CHANGED");
}

function compareValues(pair: KeywordPair): Incompatibilities {
  const [read, written] = [valuesOf(pair.reader), valuesOf(pair.writer)];
  if (read === undefined) return [];
  if (written === undefined) return changed(pair, pair.reader.has("const") ? "const" : "enum");
  const { readerName, writerName, budget } = pair.comparison;
  const keyOf = (value: JsonNode): string =>
    budget.spendOn(
      value instanceof JsonNumber && !value.isInteger
        ? String(value.value)
        : printJson(withSortedKeys(value)),
    );
  const keys = new Set(read.map(keyOf));
  const lost = written.map(keyOf).filter((key) => !keys.has(key));
  if (lost.length === 0) return [];
  const allowed = `${pair.path} allows ${excerpt(lost.join(", "))}`;
  const message = `${allowed} in ${writerName}, but not in ${readerName}`;
  return [{ reason: "ENUM_ARRAY_NARROWED", message }];
}

function compareNumbers(pair: KeywordPair): Incompatibilities {
  const problems = [-1, 1].flatMap((sign) => {
    const [read, written] = [boundOf(pair.reader, sign), boundOf(pair.writer, sign)];
    const isTighter =
      read.value < written.value ||
      (read.value === written.value && read.isExclusive && !written.isExclusive);
    return isTighter ? changed(pair, read.keyword) : [];
  });
  const step = numberAt(pair.reader, "multipleOf");
  const writtenStep =
    numberAt(pair.writer, "multipleOf") ??
    (typesOf(pair.writer).includes("number") ? Number.NaN : 1);
  // Decimal fractions are inexact: 0.3 / 0.1 is not 3.
  const ratio = writtenStep / (step ?? 1);
  const divides = Math.abs(ratio - Math.round(ratio)) <= ratio * 1e-12;
  return step === undefined || divides ? problems : [...problems, ...changed(pair, "multipleOf")];
}

interface Bound {
  readonly keyword: string;
  /** Negated for a lower bound, so that a smaller value is always tighter. */
  readonly value: number;
  readonly isExclusive: boolean;
}

/** In draft 4, `exclusiveMinimum` is a flag on `minimum`; later it is a number of its own. */
function boundOf(schema: JsonMembers, sign: number): Bound {
  const [keyword, exclusiveKeyword] =
    sign < 0 ? ["minimum", "exclusiveMinimum"] : ["maximum", "exclusiveMaximum"];
  const [inclusive, exclusive] = [keyword, exclusiveKeyword].map(
    (one) => sign * (numberAt(schema, one) ?? sign * Number.POSITIVE_INFINITY),
  ) as [number, number];
  if (Number.isFinite(exclusive) && exclusive <= inclusive) {
    return { keyword: exclusiveKeyword, value: exclusive, isExclusive: true };
  }
  return { keyword, value: inclusive, isExclusive: schema.get(exclusiveKeyword) === true };
}

function compareSizes(pair: KeywordPair, [min, max]: readonly [string, string]): Incompatibilities {
  const least = (schema: JsonMembers): number => numberAt(schema, min) ?? 0;
  const most = (schema: JsonMembers): number => numberAt(schema, max) ?? Number.POSITIVE_INFINITY;
  return [
    ...(least(pair.reader) > least(pair.writer) ? changed(pair, min) : []),
    ...(most(pair.reader) < most(pair.writer) ? changed(pair, max) : []),
  ];
}

/** The reader must have the writer's value of a scalar keyword, or none. */
function unchanged(pair: KeywordPair, keyword: string): Incompatibilities {
  if (!pair.reader.has(keyword)) return [];
  const [read, written] = [pair.reader, pair.writer].map((schema) =>
    pair.comparison.budget.spendOn(printJson(schema.get(keyword) ?? null)),
  );
  return read === written ? [] : changed(pair, keyword);
}

/** The default reason is made from the keyword, such as MAX_LENGTH_ADDED. */
export function changed(pair: KeywordPair, keyword: string, reason?: string): Incompatibilities {
  const { readerName, writerName, budget } = pair.comparison;
  const [read, written] = [pair.reader, pair.writer].map((schema) => {
    const value = schema.get(keyword);
    return value === undefined ? "absent" : excerpt(budget.spendOn(printJson(value)));
  });
  const values = `${read} in ${readerName}, but ${written} in ${writerName}`;
  const constant = keyword.replace("$", "").replace(/[A-Z]/g, "_$&").toUpperCase();
  return [
    {
      reason: reason ?? `${constant}_${pair.writer.has(keyword) ? "CHANGED" : "ADDED"}`,
      message: `"${keyword}" of ${pair.path} is ${values}`,
    },
  ];
}

export function numberAt(schema: JsonMembers, keyword: string): number | undefined {
  const value = schema.get(keyword);
  return value instanceof JsonNumber ? value.value : undefined;
}

const NO_MEMBERS: JsonMembers = new Map();

export function objectAt(schema: JsonMembers, keyword: string): JsonMembers {
  const value = schema.get(keyword);
  return isJsonObject(value) ? value : NO_MEMBERS;
}

const PATH_LENGTH_MAX = 300;

/** Appends to a path, of which messages show only the end. */
export function below(path: string, ...segments: readonly (string | number)[]): string {
  const whole = [path, ...segments.map((segment) => excerpt(String(segment)))].join("/");
  return whole.length > PATH_LENGTH_MAX ? `…${whole.slice(-PATH_LENGTH_MAX)}` : whole;
}
