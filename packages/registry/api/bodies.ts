// Schemas in the bodies of requests and responses.

import { isSchemaType, SCHEMA_TYPES } from "@odradek/schemas/schema";
import { invalidSchema } from "../analysis/sources.ts";
import type { CandidateSchema } from "../decide/lookup.ts";
import { RegistryError } from "../errors.ts";
import { partsOf } from "../model/contract.ts";
import type { JsonFields } from "../model/json.ts";
import { readSchemaContent, type SubjectVersion, schemaFields } from "../model/schema.ts";
import { contextOf, qualify } from "../model/subject.ts";
import type { RegistryState } from "../state/state.ts";
import { type ApiCall, flag } from "./call.ts";
import type { BodyFields } from "./inputs.ts";

export const SCHEMA_FIELDS: BodyFields = {
  implemented: ["schema", "schemaType", "references", "metadata", "ruleSet", "id", "version"],
  unsupported: ["schemaTagsToAdd", "schemaTagsToRemove", "propagateSchemaTags"],
  echoed: ["subject", "guid", "ts", "deleted", "schemaTags", "maxId"],
  example: '{"schema":"<escaped text>"}',
  error: "INVALID_SCHEMA",
};

export type SentSchema = Pick<CandidateSchema, "schema" | "parts">;

/** The value of `format` that changes the text of each schema type. */
const FORMATS: Readonly<Record<string, string>> = { AVRO: "resolved", PROTOBUF: "serialized" };

/** These are checked on the registry's own thread, unlike the schema's text. */
const REFERENCES_MAX = 1000;
const CONTRACT_VALUES_MAX = 20_000;

/** Throws RegistryError. */
export function schemaIn(body: JsonFields): SentSchema {
  const { references, metadata, ruleSet } = body;
  if (Array.isArray(references) && references.length > REFERENCES_MAX) {
    throw new RegistryError("TOO_LARGE", `The schema has more than ${REFERENCES_MAX} references`);
  }
  const values: unknown[] = [metadata, ruleSet];
  for (const value of values) {
    const parts = typeof value === "object" && value !== null ? Object.values(value) : [];
    if (values.length + parts.length > CONTRACT_VALUES_MAX) {
      const what = `metadata and ruleSet have more than ${CONTRACT_VALUES_MAX} values`;
      throw new RegistryError("TOO_LARGE", what);
    }
    values.push(...parts);
  }
  const schema = readSchemaContent(body);
  if (typeof schema === "string") throw invalidSchema(schema);
  if (!isSchemaType(schema.type))
    throw invalidSchema(`schemaType must be one of ${SCHEMA_TYPES.join(", ")}`);
  // Editors on Windows start a file with a byte order mark.
  return { schema: { ...schema, text: schema.text.replace(/^\uFEFF/, "") }, parts: partsOf(body) };
}

/** The references must be readable, because errors and verdicts reveal their content. */
export function candidateOf(
  call: ApiCall,
  state: RegistryState,
  sent: SentSchema & { readonly subject: string },
): CandidateSchema {
  const { permissions, analysis } = call;
  for (const { subject, version } of sent.schema.references) {
    const referred = qualify(subject, contextOf(sent.subject));
    if (!permissions.allowsVersion(state, state.version(referred, version))) {
      permissions.require("Read", referred);
    }
  }
  return { ...sent, normalize: flag(call, "normalize"), analysis };
}

/** A version as `format` and `referenceFormat` request it. */
export function formatted(
  call: ApiCall,
  state: RegistryState,
  entry: SubjectVersion,
): SubjectVersion {
  const given = (name: string): string => call.query.get(name)?.toLowerCase() ?? "";
  let { schema } = entry;
  if (given("format") === FORMATS[schema.type]) {
    schema = { ...schema, text: call.analysis.reformatted(state, entry) };
  }
  if (given("referenceFormat") === "qualified") {
    const context = contextOf(entry.subject);
    const references = schema.references.map((one) => ({
      ...one,
      subject: qualify(one.subject, context),
    }));
    schema = { ...schema, references };
  }
  return { ...entry, schema };
}

export function versionBody(entry: SubjectVersion): object {
  const { subject, version, id, guid, schema, isDeleted } = entry;
  return { subject, version, id, guid, ...schemaFields(schema), deleted: isDeleted || undefined };
}
