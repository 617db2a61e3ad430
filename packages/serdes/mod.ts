// The public interface of the package.

export {
  type CompatibilityLevel,
  InvalidSchema,
  type SchemaType,
} from "@odradek/schemas";
export type { SubjectNameStrategy, SubjectParts } from "@odradek/schemas/subjects";
export type { SchemaId } from "@odradek/schemas/wire";
export type { PreciseDate } from "./avro/logical_types.ts";
export { type AvroOptions, avro } from "./avro/serde.ts";
export { InvalidRecord, SchemaRegistryError, RegistryUnavailable } from "./errors.ts";
export type { SerdeOptions } from "./framing.ts";
export { indentSchema } from "./indent_schema.ts";
export {
  type JsonSchemaOptions,
  jsonSchema,
  type StandardJsonSchema,
} from "./json_schema/serde.ts";
export type { ReferenceOptions } from "./own_schema.ts";
export type { MapEntryOptions } from "./protobuf/locator.ts";
export { type ProtobufOptions, protobuf } from "./protobuf/serde.ts";
export { type DecodedJson, type JsonDecoder, recordDecoder } from "./record_decoder.ts";
export { type JsonEncoder, recordEncoder } from "./record_encoder.ts";
export type { RegistryAuth, SchemaRegistryOptions, RegistryTls } from "./registry/options.ts";
export { type SchemaRegistryClient, schemaRegistry } from "./registry/schema_registry.ts";
export type {
  CompatibilityVerdict,
  ReferenceToSchema,
  RegistrySchema,
  SchemaRegistration,
  SchemaVersion,
} from "./registry/types.ts";
export type { SerdeWarning } from "./warning.ts";
