export { type CompatibilityOptions, checkCompatibility } from "./compatibility.ts";
export { InvalidSchema, SchemaTooComplex } from "./invalid_schema.ts";
export {
  COMPATIBILITY_LEVELS,
  type CompatibilityLevel,
  type CompatibilityPolicy,
} from "./levels.ts";
export type { Limits } from "./limits.ts";
export { type ParsedSchema, type ParseOptions, parseSchema } from "./parse_schema.ts";
export {
  type Dependency,
  isSchemaType,
  type SchemaSource,
  type SchemaType,
} from "./schema.ts";
