// Parses an Avro schema together with its references.

import { inReference } from "../invalid_schema.ts";
import { parseJson } from "../json.ts";
import { Budget } from "../limits.ts";
import type { ParseContext, PrintedSchema, SchemaSource } from "../schema.ts";
import { AvroParser } from "./parser.ts";
import { printAvro } from "./printer.ts";
import { type AvroType, isNamed, typeName } from "./types.ts";

export interface AvroSchema extends PrintedSchema {
  readonly type: "AVRO";
  readonly root: AvroType;
  /** Like `text`, but it also defines the types that come from references. */
  inlined(options?: { readonly isSorted: boolean }): string;
}

export function parseAvro(source: SchemaSource, context: ParseContext): AvroSchema {
  const { budget, isStrict } = context;
  const parser = new AvroParser(context);
  for (const { name, text } of source.dependencies ?? []) {
    inReference(name, () => parser.parse(parseJson(text, budget), false));
  }
  const referenced = new Set(parser.types.keys());
  const isReferenced = (name: string): boolean => referenced.has(name);
  const root = parser.parse(parseJson(source.text, budget), isStrict);
  const text = printAvro(root, { isReferenced, budget });
  return {
    type: "AVRO",
    root,
    text,
    recordNames: (root.kind === "union" ? root.branches : [root]).filter(isNamed).map(typeName),
    normalized: () =>
      printAvro(root, { isReferenced, isSorted: true, budget: new Budget(budget.limits) }),
    inlined: (options) =>
      printAvro(root, { ...options, isReferenced: () => false, budget: new Budget(budget.limits) }),
    serialized: () => text,
  };
}
