// Validates a record for a consumer, and fills in defaults. A new version may require a property
// that has a default, which older records lack. But a default never makes a valid record invalid.

import { SchemaMismatch } from "@odradek/client";
import type { LoadedSchema } from "../registry/schema_registry.ts";
import { exactValue, type JsonDocument, type LargeIntegers, parseDocument } from "./json_text.ts";
import { compileValidator, exactValidator, type JsonIssue, type Validate } from "./validator.ts";

/** Throws InvalidSchema. The function throws SchemaMismatch, or as `parseDocument` does. */
export function jsonReader(schema: LoadedSchema, mode: LargeIntegers): (text: string) => unknown {
  // Other producers, and earlier versions of this one, check `multipleOf` with a tolerance.
  const fill = compileValidator(schema, {
    useDefaults: true,
    allErrors: true,
    multipleOfPrecision: 4,
  });
  let validate: Validate | undefined;
  return (text) => {
    const filled = parseDocument(text, mode);
    const afterFilling = unlessEndless(fill, filled);
    if (afterFilling?.length === 0 && !filled.hasBigints) return filled.value;
    validate ??= exactValidator(schema);
    const written = parseDocument(text, mode);
    for (const { path } of afterFilling ?? []) removeDefault(filled.value, written.value, path);
    const issues = afterFilling && validate(filled);
    if (issues?.length === 0) return exactValue(filled);
    const asWritten = validate(written);
    if (asWritten.length === 0) return exactValue(written);
    throw new SchemaMismatch(issues ?? asWritten);
  };
}

/** The default of a recursive property contains the property again, which overflows the stack. */
function unlessEndless(fill: Validate, document: JsonDocument): readonly JsonIssue[] | undefined {
  try {
    return fill(document);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Removes the first member along the path that the record did not have. */
function removeDefault(filled: unknown, written: unknown, [key, ...rest]: readonly string[]): void {
  if (key === undefined || !isContainer(filled) || !isContainer(written)) return;
  if (Object.hasOwn(written, key)) removeDefault(filled[key], written[key], rest);
  else if (Array.isArray(filled)) filled.splice(Number(key));
  else delete filled[key];
}

function isContainer(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
