// Replaces the keywords of Ajv that would round: it divides in binary, and has no bigints.

import type { newAjv } from "@odradek/schemas/json_schema/drafts";
import { exactMember } from "./json_text.ts";

type Ajv = ReturnType<typeof newAjv>;
type Numeric = number | bigint;
/** Returns the problem, if the value has one. */
type Check = (value: unknown) => string | undefined;
type Keyword = (argument: unknown, schema: Readonly<Record<string, unknown>>) => Check;

/** Divides the decimal digits, so 19.99 is a multiple of 0.01, and 60001 is none of 60000. */
export function useExactMultipleOf(ajv: Ajv): void {
  replace(ajv, "multipleOf", (divisor) => (value) => {
    const isValid = !isNumeric(value) || !isNumeric(divisor) || isMultiple(value, divisor);
    return isValid ? undefined : `must be multiple of ${divisor}`;
  });
}

/** These are slower than Ajv's own, so only documents with numbers above 2^53 use them. */
export function useExactComparisons(ajv: Ajv): void {
  // In draft 4, the exclusive keywords are flags.
  replace(ajv, "maximum", (max, all) => limit(all["exclusiveMaximum"] === true ? "<" : "<=", max));
  replace(ajv, "minimum", (min, all) => limit(all["exclusiveMinimum"] === true ? ">" : ">=", min));
  replace(ajv, "exclusiveMaximum", (max) => limit("<", max));
  replace(ajv, "exclusiveMinimum", (min) => limit(">", min));
  replace(ajv, "const", (only) => among([only], "must be equal to constant"));
  replace(ajv, "enum", (all) => among([all].flat(), "must be equal to one of the allowed values"));
  replace(ajv, "uniqueItems", (isRequired) => (value) => {
    const items = isRequired && Array.isArray(value) ? value.map(canonical) : [];
    return new Set(items).size === items.length ? undefined : "must NOT have duplicate items";
  });
}

function replace(ajv: Ajv, keyword: string, compile: Keyword): void {
  ajv.removeKeyword(keyword).addKeyword({
    keyword,
    compile(_, schema) {
      const check = compile(exactMember(schema, keyword), schema);
      const validate = (
        value: unknown,
        at?: { readonly parentData: object; readonly parentDataProperty: string | number },
      ): boolean => {
        // Within `propertyNames`, the value is a key, and not the member that `at` points to.
        const isExact = at === undefined || typeof value === "string";
        const message = check(isExact ? value : exactMember(at.parentData, at.parentDataProperty));
        if (message === undefined) return true;
        Object.assign(validate, { errors: [{ keyword, message, params: {} }] });
        return false;
      };
      return validate;
    },
  });
}

function isNumeric(value: unknown): value is Numeric {
  return typeof value === "bigint" || Number.isFinite(value);
}

function limit(operator: "<" | "<=" | ">" | ">=", edge: unknown): Check {
  return (value) => {
    if (!isNumeric(value) || !isNumeric(edge)) return undefined;
    const [one, other] = scaled(value, edge);
    const relation = one < other ? "<" : one > other ? ">" : "=";
    return operator.includes(relation) ? undefined : `must be ${operator} ${edge}`;
  };
}

function among(values: readonly unknown[], problem: string): Check {
  const allowed = new Set(values.map(canonical));
  return (value) => (allowed.has(canonical(value)) ? undefined : problem);
}

function canonical(value: unknown): string {
  if (isNumeric(value)) return scaled(value, 1).join("/");
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonical)}]`;
  return `{${Object.entries(value).map(canonical).sort()}}`;
}

function isMultiple(value: Numeric, divisor: Numeric): boolean {
  const [dividend, step] = scaled(value, divisor);
  return step !== 0n && dividend % step === 0n;
}

/** Both numbers as JSON prints them, multiplied by a power of ten that makes them integers. */
function scaled(one: Numeric, other: Numeric): [bigint, bigint] {
  const [first, second] = [decimalParts(one), decimalParts(other)];
  const least = Math.min(first.exponent, second.exponent);
  const scale = ({ digits, exponent }: typeof first): bigint =>
    digits * 10n ** BigInt(exponent - least);
  return [scale(first), scale(second)];
}

function decimalParts(value: Numeric): { readonly digits: bigint; readonly exponent: number } {
  const [mantissa = "", exponent = 0] = String(value).split("e");
  const [whole = "", fraction = ""] = mantissa.split(".");
  return { digits: BigInt(whole + fraction), exponent: Number(exponent) - fraction.length };
}
