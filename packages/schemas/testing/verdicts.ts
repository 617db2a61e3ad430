// Shorthands for tests of the three formats.

import * as assert from "uvu/assert";
import { checkCompatibility } from "../compatibility.ts";
import { InvalidSchema } from "../invalid_schema.ts";
import type { CompatibilityPolicy } from "../levels.ts";
import { type ParsedSchema, parseSchema } from "../parse_schema.ts";
import type { SchemaSource } from "../schema.ts";

/** Why `reader`, as a new schema, cannot read `writer`, as version 1. */
export function problems(
  reader: SchemaSource,
  writer: SchemaSource,
  policy: CompatibilityPolicy = "STRICT",
): string[] {
  const previous = [{ version: 1, schema: parseSchema(writer) }];
  return checkCompatibility(parseSchema(reader), previous, { level: "BACKWARD", policy });
}

/** The constants with which the messages start. */
export function reasons(messages: readonly string[]): string {
  return [...new Set(messages.map((message) => message.split(":")[0]))].join(" ");
}

/** Lets any error but InvalidSchema through. */
export function parsedOrError(source: SchemaSource): ParsedSchema | InvalidSchema {
  try {
    return parseSchema(source);
  } catch (error) {
    if (error instanceof InvalidSchema) return error;
    throw error;
  }
}

export function rejection(source: SchemaSource): string {
  const result = parsedOrError(source);
  return result instanceof InvalidSchema ? result.message : `accepted: ${source.text}`;
}

/** Asserts what holds for every valid schema, and returns whether this one is valid. */
export function checkInvariants(source: SchemaSource): boolean {
  const schema = parsedOrError(source);
  if (schema instanceof InvalidSchema) return false;
  const again = (text: string): ParsedSchema => parseSchema({ ...source, text });
  assert.is(again(schema.text).text, schema.text, `printing is not stable: ${source.text}`);
  // A descriptor cannot hold unresolved options and imports, and always declares its map entries.
  const form = (one: ParsedSchema): string => {
    if (schema.type !== "PROTOBUF" || one.type !== "PROTOBUF") return one.text;
    return schema.hasUnresolved ? again(one.serialized()).text : one.withMaps();
  };
  assert.is(form(again(schema.serialized())), form(schema), `serializing changes ${source.text}`);
  const normalized = again(schema.normalized());
  assert.is(normalized.text, schema.normalized(), `printing changes the normalized ${source.text}`);
  assert.is(normalized.normalized(), normalized.text, `normalizing is not stable: ${source.text}`);
  const messages = checkCompatibility(normalized, [{ version: 1, schema }], { level: "FULL" });
  assert.equal(messages, [], `incompatible with itself: ${source.text}`);
  return true;
}
