// The JSON Schema serde.

import { Fault } from "@odradek/base";
import { SchemaMismatch, type Serde, type StandardSchema } from "@odradek/client";
import { checkSerdeOptions, payloadOf, schemaIdOf } from "../framing.ts";
import { andThen, type Eventually } from "../lookups.ts";
import {
  latestVersionEncoder,
  OwnSchema,
  type PayloadEncoder,
  type ReferenceOptions,
} from "../own_schema.ts";
import type { LoadedSchema, SchemaRegistryClient } from "../registry/schema_registry.ts";
import {
  exactTextOf,
  exactValue,
  type LargeIntegers,
  parseDocument,
  printDocument,
} from "./json_text.ts";
import { jsonReader } from "./reader.ts";
import { exactValidator } from "./validator.ts";

/** A Standard Schema that can describe itself as a JSON Schema, such as one of Zod 4.2. */
export interface StandardJsonSchema<Output, Input = Output> {
  readonly "~standard": StandardSchema<Output>["~standard"] & {
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
    readonly jsonSchema: { readonly input: (options: { readonly target: "draft-07" }) => object };
  };
}

export interface JsonSchemaOptions extends ReferenceOptions {
  /**
   * How an integer above 2^53 is decoded. "auto", the default, gives a bigint if it was written as
   * one, or if a number would have other digits. "bigint" always gives a bigint.
   */
  readonly largeIntegers?: LargeIntegers;
}

/** A serde that validates with a library's schema, and registers the JSON Schema of its input. */
export function jsonSchema<Output, Input>(
  registry: SchemaRegistryClient,
  schema: StandardJsonSchema<Output, Input>,
  options?: JsonSchemaOptions,
): Serde<Output, unknown extends Input ? Output : Input | Output>;
/**
 * A serde for a JSON Schema, given as text or as an object. Producers and consumers validate with
 * it. Without a schema, producers validate with the subject's latest version, and consumers do not
 * validate. Throws InvalidSchema or Fault "configuration".
 */
export function jsonSchema<T = unknown>(
  registry: SchemaRegistryClient,
  schema?: string | object,
  options?: JsonSchemaOptions,
): Serde<T>;
export function jsonSchema<T>(
  registry: SchemaRegistryClient,
  schema?: string | object,
  options: JsonSchemaOptions = {},
): Serde<T> {
  checkSerdeOptions(options, "jsonSchema", ["references", "largeIntegers"]);
  const { largeIntegers: mode = "auto" } = options;
  const setup = { registry, schemaType: "JSON", options } as const;
  const standard = isStandard<T>(schema) ? schema : undefined;
  const source = standard === undefined ? schema : describe(standard);
  const own = source === undefined ? undefined : new OwnSchema(setup, source);
  const parse = (text: string): unknown => exactValue(parseDocument(text, mode));
  const readStandard = standard && ((text: string) => outputOf(standard, parse(text)));
  const compile = (loaded: LoadedSchema): PayloadEncoder<T> => {
    const check: (text: string) => unknown = readStandard ?? textChecker(loaded, mode);
    return (value) => {
      const text = printDocument(value, mode);
      return andThen(check(text), () => Buffer.from(text));
    };
  };
  const reader = own?.reader((loaded) => readStandard ?? jsonReader(loaded, mode));
  return {
    encode: own?.encoder(compile) ?? latestVersionEncoder(setup, compile),
    async ready() {
      await reader?.();
    },
    // JSON describes itself, so the writer's schema is not needed.
    decode(bytes, about) {
      const payload = payloadOf(schemaIdOf(bytes, about), bytes);
      return andThen(reader?.() ?? parse, (read) => read(exactTextOf(payload)) as T);
    },
  };
}

function textChecker(schema: LoadedSchema, mode: LargeIntegers): (text: string) => void {
  const validate = exactValidator(schema);
  return (text) => {
    const issues = validate(parseDocument(text, mode));
    if (issues.length > 0) throw new SchemaMismatch(issues);
  };
}

function outputOf<T>(schema: StandardSchema<T>, value: unknown): Eventually<T> {
  const outcome = schema["~standard"].validate(value);
  return andThen("then" in outcome ? Promise.resolve(outcome) : outcome, (result) => {
    if (result.issues !== undefined) throw new SchemaMismatch(result.issues);
    return result.value;
  });
}

function isStandard<T>(schema: unknown): schema is StandardJsonSchema<T> {
  // Zod also marks the plain JSON Schemas that it makes, with a property that is not enumerable.
  const { "~standard": standard, $schema } = (schema ?? {}) as Record<string, unknown>;
  return standard !== undefined && $schema === undefined;
}

function describe(schema: StandardJsonSchema<unknown>): object {
  const { jsonSchema: converter, vendor } = schema["~standard"];
  if (converter !== undefined) return converter.input({ target: "draft-07" });
  const remedy = "convert it with that library, and pass the result";
  throw new Fault("configuration", `The schema of ${vendor} has no JSON Schema: ${remedy}`);
}
