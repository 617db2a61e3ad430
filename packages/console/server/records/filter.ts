// Record filters are data: a field, an operator and a string. The browser sends no code and no
// regular expression, so a filter costs time linear in the size of a record.

import { HttpError } from "@odradek/http";
import { NUMBER_FORMATS } from "@odradek/operations/records/number_formats";
import { object, oneOf, optional, type ParsedBy, text } from "../input.ts";
import { compareDecimals, compareStrings, parseDecimal } from "./decimals.ts";
import { type FieldReader, type JsonField, withoutUnicodeEscapes } from "./json_fields.ts";
import type { ContentView, RecordView } from "./view.ts";

export const FILTER = object({
  field: oneOf(["any", "key", "value", "header", "json"]),
  /** The header's name, or a path into a JSON value such as `customer.address.city`. */
  path: optional(text(200)),
  operator: oneOf(["contains", "equals", "excludes", "differs", "above", "below"]),
  value: text(),
});

export type ViewFilter = ParsedBy<typeof FILTER>;

type Candidate = ContentView | JsonField | null;

export interface RecordMatcher {
  matches(view: RecordView, readField: FieldReader): boolean;
  /** The filters' JSON paths and header names that no record has had so far. */
  readonly missingPaths: ReadonlySet<string>;
}

/** Digits with a decimal comma or with thousands separators. */
const LOCAL_NUMBER = /^[-+]?\d[\d.]*[,_'’\s][\d.,_'’\s]*$/;

/** Without filters, every record matches. Throws HttpError 400 for an invalid limit. */
export function matcherOf(
  filters: readonly ViewFilter[],
  match: "all" | "any" = "all",
): RecordMatcher {
  const tests = filters.map((filter) => ({ filter, test: testOf(filter) }));
  const named = filters.filter(({ field }) => field === "json" || field === "header");
  const missingPaths = new Set(named.flatMap(({ path }) => path || []));
  return {
    missingPaths,
    matches(view, readField) {
      const passes = ({ filter, test }: (typeof tests)[number]): boolean => {
        const candidates = candidatesOf(view, filter, readField);
        if (candidates.length > 0 && named.includes(filter)) missingPaths.delete(filter.path ?? "");
        const isNegated = filter.operator === "excludes" || filter.operator === "differs";
        return candidates.some(test) !== isNegated;
      };
      // Stopping at the first result could report the path of a later filter as missing.
      const results = tests.map(passes);
      return match === "any" && tests.length > 0
        ? results.includes(true)
        : !results.includes(false);
    },
  };
}

/** A key such as `007` or a version such as `1.10` only looks like a number. */
function isNumber(candidate: NonNullable<Candidate>): boolean {
  if ("isNumber" in candidate) return candidate.isNumber;
  return candidate.encoding === "json" || Object.hasOwn(NUMBER_FORMATS, candidate.format ?? "");
}

/** A numeric limit applies only to numbers. Any other, such as an ISO date, compares strings. */
function comparisonWith(value: string): (text: string) => number {
  const [limit, decimal] = [value.trim(), parseDecimal(value)];
  if (limit === "" || LOCAL_NUMBER.test(limit)) {
    const expected = "a number such as 1234.5, or a string such as 2026-01-31";
    throw new HttpError(400, `Invalid limit "${value}" in a filter: expected ${expected}`);
  }
  return (text) => {
    const number = parseDecimal(text);
    if (decimal !== undefined) return number ? compareDecimals(number, decimal) : Number.NaN;
    return number || text === "null" ? Number.NaN : compareStrings(text, limit);
  };
}

/** `contains` and `excludes` ignore case. */
function textTestOf({ operator, value }: ViewFilter): (text: string, isNumber: boolean) => boolean {
  if (operator === "above" || operator === "below") {
    const compare = comparisonWith(value);
    return (text) => (operator === "above" ? compare(text) > 0 : compare(text) < 0);
  }
  const [lowerCase, decimal] = [value.toLowerCase(), parseDecimal(value)];
  if (operator === "contains" || operator === "excludes") {
    return (text) => text.toLowerCase().includes(lowerCase);
  }
  return (text, isNumber) => {
    const number = decimal && isNumber ? parseDecimal(text) : undefined;
    return decimal && number ? compareDecimals(number, decimal) === 0 : text === value;
  };
}

/** Ignores whether the operator is negated. */
function testOf(filter: ViewFilter): (candidate: Candidate) => boolean {
  const test = textTestOf(filter);
  return (candidate) => {
    if (candidate === null) return false;
    let { text } = candidate;
    if ("encoding" in candidate && candidate.encoding === "hex") {
      // Binary content often contains readable strings, so its digits are compared only with 0x….
      text = filter.value.startsWith("0x") ? `0x${text}` : Buffer.from(text, "hex").toString();
    }
    if (test(text, isNumber(candidate))) return true;
    const decoded = withoutUnicodeEscapes(text);
    return decoded !== text && test(decoded, false);
  };
}

function candidatesOf(
  { key, value, headers }: RecordView,
  { field, path = "" }: ViewFilter,
  readField: FieldReader,
): readonly Candidate[] {
  switch (field) {
    case "key":
      return [key];
    case "value":
      return [value];
    case "header":
      return headers
        .filter((one) => path === "" || one.key === path || one.key === path.trim())
        .map((one) => one.value);
    case "json":
      return readField(path);
    case "any":
      return [
        key,
        value,
        ...headers.flatMap((one) => [{ text: one.key, isNumber: false }, one.value]),
      ];
  }
}
