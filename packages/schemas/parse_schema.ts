// Parses a schema of any format, within limits.

import { type AvroSchema, parseAvro } from "./avro/avro_schema.ts";
import { inReference } from "./invalid_schema.ts";
import { type JsonSchema, parseJsonSchema } from "./json_schema/json_schema.ts";
import { Budget, type Limits } from "./limits.ts";
import { type ProtobufSchema, parseProtobuf } from "./protobuf/protobuf_schema.ts";
import type { SchemaSource } from "./schema.ts";

export type ParsedSchema = AvroSchema | ProtobufSchema | JsonSchema;

const PARSERS = { AVRO: parseAvro, PROTOBUF: parseProtobuf, JSON: parseJsonSchema };

export interface ParseOptions {
  /**
   * Pass false for a stored schema, which another registry may have accepted: Avro's names and
   * defaults, protoc's rules and JSON Schema's metaschema are then not checked. Default: true.
   */
  readonly strict?: boolean;
  /** Omits Protobuf options and imports that no reference defines from the text. Default: false. */
  readonly dropUnresolved?: boolean;
  readonly limits?: Partial<Limits>;
}

/** Throws InvalidSchema, or its subclass SchemaTooComplex. */
export function parseSchema(source: SchemaSource, options: ParseOptions = {}): ParsedSchema {
  const budget = new Budget(options.limits);
  budget.admit(source.text);
  for (const { name, text } of source.dependencies ?? [])
    inReference(name, () => budget.admit(text));
  const context = {
    isStrict: options.strict ?? true,
    dropsUnresolved: options.dropUnresolved ?? false,
    budget,
  };
  return PARSERS[source.type](source, context);
}
