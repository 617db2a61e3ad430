// Verifies, for the broker's schema validation, that a record's schema id belongs to its topic.

import { type SubjectNameStrategy, subjectName } from "@odradek/schemas/subjects";
import { readSchemaId, type RecordPart, type SchemaId } from "@odradek/schemas/wire";
import type { Analysis } from "./analysis/analysis.ts";
import { contextOf } from "./model/subject.ts";
import { resolveAlias } from "./state/queries.ts";
import type { RegistryState } from "./state/state.ts";

/** In the form of `SchemaClaim` in the broker package. */
export interface RecordClaim {
  readonly topic: string;
  readonly isKey: boolean;
  readonly strategy: SubjectNameStrategy;
  readonly schemaId: SchemaId;
}

type ClaimingRecord = Pick<RecordPart, "headers"> & Record<"key" | "value", Uint8Array | null>;

/** The distinct claims of some records, or the index of the first record without a schema id. */
export function recordClaims(
  records: readonly ClaimingRecord[],
  rule: Omit<RecordClaim, "schemaId">,
): RecordClaim[] | number {
  const { isKey } = rule;
  const claims = new Map<number | string, RecordClaim>();
  for (const [index, { key, value, headers }] of records.entries()) {
    const bytes = isKey ? key : value;
    if (bytes === null) continue;
    const schemaId = readSchemaId(bytes, { isKey, headers })?.schemaId;
    if (schemaId === undefined) return index;
    claims.set("id" in schemaId ? schemaId.id : schemaId.guid, { ...rule, schemaId });
  }
  return [...claims.values()];
}

/** Returns why a claim is false, or null. The message names no subject but the topic's own. */
export function claimProblem(
  state: RegistryState,
  { strategy, schemaId, ...record }: RecordClaim,
  analysis: Analysis,
): string | null {
  const byTopic = subjectName(strategy, record);
  const context = contextOf(resolveAlias(state, byTopic ?? ""));
  const all =
    "id" in schemaId ? state.withId(context, schemaId.id) : state.guids.get(schemaId.guid);
  const live = [...all].filter(({ isDeleted }) => !isDeleted);
  const subjects =
    byTopic === undefined
      ? analysis
          .fingerprints(state, live.slice(0, 1))
          .flatMap(({ recordNames }) => recordNames)
          .map((recordName) => subjectName(strategy, { ...record, recordName }))
      : [byTopic];
  const wanted = new Set(subjects.map((subject) => resolveAlias(state, subject ?? "")));
  if (live.some(({ subject }) => wanted.has(subject))) return null;
  const schema = "id" in schemaId ? `Schema id ${schemaId.id}` : `Schema ${schemaId.guid}`;
  const subject = byTopic === undefined ? `its subject by ${strategy}` : `subject '${byTopic}'`;
  return `${schema} is not registered under ${subject}`;
}
