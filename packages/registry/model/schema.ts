// A schema as the registry stores it, and its registration as a version of a subject.

import { createHash } from "node:crypto";
import { isSerialized, type SchemaType } from "@odradek/schemas/schema";
import {
  type ContractParts,
  canonicalContract,
  contractStrings,
  type DataContract,
  partsOf,
} from "./contract.ts";
import { isObject, isShallow, type JsonFields } from "./json.ts";

export interface SchemaReference {
  /** Avro's full name, the import path, or the `$ref`. */
  readonly name: string;
  /** Relative to the context of the schema that refers to it. */
  readonly subject: string;
  readonly version: number;
}

/** All fields together are a schema's identity. */
export interface SchemaContent extends DataContract {
  /** A stored schema may have a type that this release cannot parse. */
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly SchemaReference[];
}

/** Immutable: a soft delete replaces it, but keeps the `schema` object. */
export interface SubjectVersion {
  /** With its context prefix. */
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** The guid in responses. All of `guidsOf` resolve. */
  readonly guid: string;
  readonly schema: SchemaContent;
  /** Whether it is soft-deleted. */
  readonly isDeleted: boolean;
  /** Whether another registry printed the text: it was taken over or imported. */
  readonly isForeign?: boolean;
  /** The timestamp of its record; undefined until that is read from the log. */
  readonly timestampMs?: number;
}

const VERSION_BYTES = 700;
const NO_REFERENCES: readonly SchemaReference[] = [];

/** Reads the fields that requests and records share. Returns a string that says what is invalid. */
export function readSchemaContent(json: JsonFields): SchemaContent | string {
  const { schema: text, metadata, ruleSet } = json;
  const type = json["schemaType"] || "AVRO";
  const references = json["references"] ?? NO_REFERENCES;
  if (typeof text !== "string") return 'schema must be a string, as in {"schema":"<escaped text>"}';
  if (typeof type !== "string") return "schemaType must be a string";
  if (!Array.isArray(references) || !references.every(isReference)) {
    return "references must be an array of objects with name, subject and version";
  }
  const content = {
    type: type as SchemaType,
    text,
    references:
      references.length === 0
        ? NO_REFERENCES
        : references.map(({ name, subject, version }) => ({ name, subject, version })),
  };
  const given = [metadata, ruleSet].filter((one) => one !== undefined && one !== null);
  if (given.length === 0) return content;
  if (!given.every((one) => isObject(one) && isShallow(one))) {
    return "metadata and ruleSet must be objects with little nesting";
  }
  return { ...content, ...canonicalContract(json) };
}

function isReference(value: unknown): value is SchemaReference {
  if (!isObject(value)) return false;
  const { name, subject, version } = value;
  return (
    typeof name === "string" && typeof subject === "string" && version === (Number(version) | 0)
  );
}

/** The inverse of `readSchemaContent`, for `JSON.stringify`. */
export function schemaFields({ type, text, references, metadata, ruleSet }: SchemaContent) {
  const some = references.length === 0 ? undefined : references;
  return { schemaType: type, references: some, metadata, ruleSet, schema: text };
}

/** The MD5 by which record headers name a schema. Different schemas can be made to share one. */
export function guidOf(schema: SchemaContent, parts: ContractParts = partsOf(schema)): string {
  const hash = createHash("md5").update(schema.text);
  for (const { name, subject, version } of schema.references) {
    const int32 = Buffer.alloc(4);
    int32.writeInt32BE(version);
    hash.update(name).update(subject).update(int32);
  }
  for (const text of contractStrings(schema, parts)) hash.update(text);
  return formatGuid(hash.digest("hex"));
}

/** The guid that earlier releases computed. It differs only with metadata or a rule set. */
export function legacyGuidOf(schema: SchemaContent): string {
  return guidOf(schema, { hasMetadata: false, hasRuleSet: false });
}

/** Every guid by which stored records may name a version. */
export function guidsOf({ guid, schema }: SubjectVersion): ReadonlySet<string> {
  const hasContract = (schema.metadata ?? schema.ruleSet) !== undefined;
  return new Set([guid, legacyGuidOf(schema), ...(hasContract ? [guidOf(schema)] : [])]);
}

export function formatGuid(hex: string): string {
  const parts = [0, 8, 12, 16, 20].map((start, i, all) => hex.slice(start, all[i + 1]));
  return parts.join("-");
}

/** An estimate of the heap that a version of a schema uses, with its entries in the indexes. */
export function memoryBytes({ text, references, metadata, ruleSet }: SchemaContent): number {
  const others = JSON.stringify([references, metadata, ruleSet]).length;
  // V8 stores a string with two bytes per character unless it is Latin-1. Objects take far more.
  return text.length * (/[^\0-\xff]/.test(text) ? 2 : 1) + 4 * others + VERSION_BYTES;
}

/** A collision-resistant digest of a schema without its metadata and rule set. */
export function digestOf({ type, text, references }: SchemaContent): string {
  return createHash("sha256")
    .update(JSON.stringify([type, text, references]))
    .digest("base64");
}

/** Whether two schemas are equal apart from their metadata and rule sets. */
export function isSameDefinition(one: SchemaContent, other: SchemaContent): boolean {
  return one.text === other.text && digestOf(one) === digestOf(other);
}

/** Normalizes the references: by subject and version, without duplicates. */
export function withSortedReferences(schema: SchemaContent): SchemaContent {
  const distinct = new Map(schema.references.map((one) => [JSON.stringify(one), one]));
  const references = [...distinct.values()].sort((a, b) =>
    a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1,
  );
  return { ...schema, references };
}

export function isDescriptor({ type, text }: SchemaContent): boolean {
  return type === "PROTOBUF" && isSerialized(text);
}
