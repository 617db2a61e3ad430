// What the three formats have in common: their input, and what a parsed schema offers.

import type { Budget } from "./limits.ts";

export const SCHEMA_TYPES = ["AVRO", "PROTOBUF", "JSON"] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

export function isSchemaType(value: unknown): value is SchemaType {
  return SCHEMA_TYPES.includes(value as SchemaType);
}

/** Whether a Protobuf schema is a descriptor in base64 rather than a .proto file. */
export function isSerialized(text: string): boolean {
  return /^[A-Za-z0-9+/]+={0,2}$/.test(text.trim());
}

/** A schema that another one refers to. */
export interface Dependency {
  /** The name of the reference: Avro's full name, the import path, or the `$ref`. */
  readonly name: string;
  readonly text: string;
}

export interface SchemaSource {
  readonly type: SchemaType;
  /** For Protobuf, either a .proto file or a FileDescriptorProto in base64. */
  readonly text: string;
  /** All direct and indirect references, each after its own. Nothing else is ever fetched. */
  readonly dependencies?: readonly Dependency[];
}

export interface ParseContext {
  /** Whether to apply the checks that only new schemas must pass. */
  readonly isStrict: boolean;
  /** See `ParseOptions.dropUnresolved`. */
  readonly dropsUnresolved?: boolean;
  readonly budget: Budget;
}

export interface PrintedSchema {
  readonly type: SchemaType;
  /** The schema as printed, which is its identity. Printing it again changes nothing. */
  readonly text: string;
  /** Full names for the record name strategies. The first is the default. */
  readonly recordNames: readonly string[];
  /** Like `text`, but sorted wherever order has no meaning. */
  normalized(): string;
  /** For Protobuf, the FileDescriptorProto in base64; otherwise `text`. */
  serialized(): string;
}
