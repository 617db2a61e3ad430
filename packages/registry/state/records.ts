// The records of `_schemas`, in Confluent's format. Keys and values are JSON, and a null value
// deletes its key. Other registries spell the same key differently, so keys are decoded, and
// `encodeKey` gives the one spelling that this registry writes.

import { partsOf } from "../model/contract.ts";
import { isId, isShallow, type JsonFields, parseObject } from "../model/json.ts";
import {
  formatGuid,
  guidOf,
  legacyGuidOf,
  readSchemaContent,
  type SubjectVersion,
  schemaFields,
} from "../model/schema.ts";
import {
  contextOf,
  DEFAULT_CONTEXT,
  joinSubject,
  qualify,
  splitSubject,
} from "../model/subject.ts";

export type RecordKey =
  | { readonly type: "SCHEMA"; readonly subject: string; readonly version: number }
  /** `subject` is a scope: it may also be a context's, or empty for the default context. */
  | {
      readonly type: "CONFIG" | "MODE" | "DELETE_SUBJECT" | "CLEAR_SUBJECT";
      readonly subject: string;
    }
  /** HIGHEST_ID is this registry's own. It is spelled as a NOOP, which the others skip. */
  | { readonly type: "CONTEXT" | "HIGHEST_ID"; readonly context: string };

/** A record to write. */
export interface SchemasRecord {
  readonly key: string;
  readonly value: string | null;
  /** Whether it holds a schema that another registry printed. */
  readonly isForeign?: boolean;
}

/** What a record's headers and timestamp say. */
export interface RecordOrigin {
  /** Whether Odradek wrote the record. */
  readonly isOwn: boolean;
  readonly isForeign: boolean;
  readonly timestampMs: number;
}

export const TENANT = "default";
const HIGHEST_ID_NAME = "__odradek_highest_id";

export function encodeKey(key: RecordKey): string {
  const { type: keytype } = key;
  switch (key.type) {
    case "SCHEMA":
      return JSON.stringify({ keytype, subject: key.subject, version: key.version, magic: 1 });
    case "CONTEXT":
      return JSON.stringify({ keytype, tenant: TENANT, context: key.context, magic: 0 });
    case "HIGHEST_ID": {
      const subject = joinSubject({ context: key.context, name: HIGHEST_ID_NAME });
      return JSON.stringify({ keytype: "NOOP", subject, magic: 0 });
    }
    default:
      return JSON.stringify({ keytype, subject: key.subject || null, magic: 0 });
  }
}

/** "ignored": a well-formed key of a type that has no effect. Undefined: it is malformed. */
export function decodeKey(json: JsonFields): RecordKey | "ignored" | undefined {
  const { keytype: type, version, context } = json;
  const named = json["subject"] ?? "";
  if (typeof named !== "string" || typeof type !== "string") return undefined;
  const subject = qualify(named, DEFAULT_CONTEXT);
  switch (type) {
    case "SCHEMA":
      return isId(version) && subject !== "" ? { type, subject, version } : undefined;
    case "CONFIG":
    case "MODE":
    case "DELETE_SUBJECT":
    case "CLEAR_SUBJECT":
      return { type, subject };
    case "CONTEXT":
      return typeof context === "string" ? { type, context } : undefined;
    case "NOOP":
      if (splitSubject(subject).name !== HIGHEST_ID_NAME) return "ignored";
      return { type: "HIGHEST_ID", context: contextOf(subject) };
    default:
      return "ignored";
  }
}

export function newRecord(key: RecordKey, value: object): SchemasRecord {
  return { key: encodeKey(key), value: JSON.stringify(value) };
}

export function versionRecord(entry: SubjectVersion): SchemasRecord {
  const { subject, version, id, guid, schema, isDeleted: deleted, isForeign = false } = entry;
  const fields = schemaFields(schema);
  const schemaType = schema.type === "AVRO" ? undefined : schema.type;
  const md5 =
    guid === legacyGuidOf(schema)
      ? undefined
      : Buffer.from(guid.replaceAll("-", ""), "hex").toString("base64");
  const value = { subject, version, id, md5, ...fields, schemaType, deleted };
  return { ...newRecord({ type: "SCHEMA", subject, version }, value), isForeign };
}

/** Does not parse the schema, whose references may come later in the log. */
export function decodeVersion(
  { subject, version }: Extract<RecordKey, { type: "SCHEMA" }>,
  value: JsonFields,
  { isOwn, isForeign, timestampMs }: RecordOrigin,
): SubjectVersion | undefined {
  const { id, md5, deleted } = value;
  const schema = readSchemaContent(value);
  if (!isId(id) || typeof schema === "string") return undefined;
  // Confluent stores `md5` if it has encrypted sensitive metadata. Our own records without it keep
  // the legacy guid, which the headers of stored records may contain.
  const stored = typeof md5 === "string" ? Buffer.from(md5, "base64").toString("hex") : "";
  const computed = isOwn ? legacyGuidOf(schema) : guidOf(schema, partsOf(value));
  const guid = stored.length === 32 ? formatGuid(stored) : computed;
  return {
    subject,
    version,
    id,
    guid,
    schema,
    isDeleted: deleted === true,
    isForeign,
    timestampMs,
  };
}

/** Undefined unless the text is a JSON object that can safely be printed again. */
export function decodeValue(text: string): JsonFields | undefined {
  const value = parseObject(text);
  return isShallow(value, -1) ? value : undefined;
}
