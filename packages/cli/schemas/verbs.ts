// What the verbs of `odradek schemas` do.

import { assessCompatibility } from "@odradek/operations/assessment/schemas";
import {
  type CompatibilityLevel,
  indentSchema,
  SchemaRegistryError,
  type RegistrySchema,
  type SchemaRegistryClient,
  type SchemaVersion,
} from "@odradek/serdes";
import { SUBJECT_NOT_FOUND } from "@odradek/serdes/registry/schema_registry";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import type { RegistryFlags } from "./registry_flags.ts";
import { readSchema, type SchemaFileFlags } from "./schema_file.ts";

export interface SchemasFlags extends RegistryFlags, SchemaFileFlags {
  readonly subject?: string;
  readonly schemaVersion?: number | "latest";
  readonly id?: number;
  readonly file?: string;
  readonly prefix?: string;
  readonly set?: CompatibilityLevel;
  readonly deleted?: boolean;
  readonly permanent?: boolean;
  readonly normalize?: boolean;
  readonly json?: boolean;
}

/** What a verb prints: one document with --json, and otherwise lines. */
interface Report {
  readonly json: object;
  readonly lines: readonly string[];
  /** Printed to standard error, so that the lines can be piped. */
  readonly remarks?: readonly string[];
  readonly hasFailed?: boolean;
}

export type SchemasVerb = (registry: SchemaRegistryClient, flags: SchemasFlags) => Promise<Report>;

/** The subject or version was soft-deleted before. */
const ALREADY_DELETED = [40404, 40406];

export function printReport(report: Report, { json }: SchemasFlags, terminal: Terminal): void {
  if (json === true) terminal.print(JSON.stringify(report.json));
  else {
    for (const remark of report.remarks ?? []) terminal.remark(remark);
    for (const line of report.lines) terminal.print(line);
  }
  if (report.hasFailed === true) throw new Failure("");
}

export const listSchemas: SchemasVerb = async (registry, { subject, prefix, deleted }) => {
  if (subject === undefined) {
    const subjects = await registry.subjects({ prefix, deleted });
    return { json: subjects, lines: subjects };
  }
  const versions = [];
  for (const number of await registry.versions(subject, { deleted })) {
    const { version, id, schemaType } = await registry.version(subject, number, { deleted });
    versions.push({ subject, version, id, schemaType });
  }
  const rows = versions.map(({ version, id, schemaType }) => [version, id, schemaType]);
  const lines = [["VERSION", "ID", "TYPE"], ...rows].map((cells) =>
    cells
      .map((cell) => String(cell).padEnd(10))
      .join(" ")
      .trimEnd(),
  );
  return { json: versions, lines };
};

export const showSchema: SchemasVerb = async (
  registry,
  { subject, id, schemaVersion, deleted },
) => {
  if (id === undefined && subject !== undefined) {
    const found = await registry.version(subject, schemaVersion, { deleted });
    return schemaReport(found, `${describe(found)}, type ${found.schemaType}`);
  }
  if (id === undefined || subject !== undefined || schemaVersion !== undefined) {
    throw new Failure("Specify either --subject, with an optional --schema-version, or --id");
  }
  const found = { id, ...(await registry.schema({ id })), usages: await registry.usages(id) };
  const usages = found.usages.map((usage) => `, version ${usage.version} of ${usage.subject}`);
  return schemaReport(found, `Id ${id}, type ${found.schemaType}${usages.join("")}`);
};

function schemaReport(schema: RegistrySchema, heading: string): Report {
  const references = schema.references.map(
    ({ name, subject, version }) => `Reference ${name}=${subject}:${version}`,
  );
  return {
    json: schema,
    lines: indentSchema(schema).trimEnd().split(/\r?\n/),
    remarks: [heading, ...references],
  };
}

function describe({ subject, version, id }: SchemaVersion): string {
  return `Version ${version} of ${subject}, id ${id}`;
}

export const registerSchema: SchemasVerb = async (registry, flags) => {
  const { subject = "", file = "" } = flags;
  const schema = await readSchema(file, flags);
  const existing = await registry.lookup(subject, schema);
  const found = existing ?? (await registry.ensure(subject, schema));
  const isNew = existing === undefined;
  return {
    json: { subject, version: found.version, id: found.id, isNew },
    lines: [`${describe(found)}: ${isNew ? "registered" : "already registered"}`],
  };
};

export const checkSchema: SchemasVerb = async (registry, flags) => {
  const { subject = "", file = "" } = flags;
  const { isCompatible, messages } = await registry.check(subject, await readSchema(file, flags));
  const isNewSubject = isCompatible && !(await hasVersions(registry, subject));
  const verdict = isNewSubject
    ? `${subject} has no versions yet, so there is nothing to compare ${file} with`
    : `${file} is ${isCompatible ? "compatible" : "incompatible"} with ${subject}`;
  return {
    json: { subject, isCompatible, isNewSubject, messages },
    lines: [verdict, ...messages.map((message) => `  ${message}`)],
    hasFailed: !isCompatible,
  };
};

/** A misspelled subject would otherwise go unnoticed. */
async function hasVersions(registry: SchemaRegistryClient, subject: string): Promise<boolean> {
  try {
    return (await registry.versions(subject)).length > 0;
  } catch (error) {
    if (error instanceof SchemaRegistryError && error.code === SUBJECT_NOT_FOUND) return false;
    throw error;
  }
}

export const deleteSchemas: SchemasVerb = async (registry, flags) => {
  const { subject = "", schemaVersion, permanent = false } = flags;
  // "latest" means another version after the soft deletion.
  const version =
    schemaVersion === "latest" ? (await registry.version(subject)).version : schemaVersion;
  const remove = async (permanent: boolean): Promise<number[]> =>
    version === undefined
      ? await registry.deleteSubject(subject, { permanent })
      : [await registry.deleteVersion(subject, version, { permanent })];
  // A registry deletes permanently only what is soft-deleted.
  if (permanent) {
    await remove(false).catch((error: unknown) => {
      if (!(error instanceof SchemaRegistryError && ALREADY_DELETED.includes(error.code)))
        throw error;
    });
  }
  const versions = await remove(permanent);
  const what = `version${versions.length === 1 ? "" : "s"} ${versions.join(", ")} of ${subject}`;
  const line = permanent
    ? `Permanently deleted ${what}`
    : `Soft-deleted ${what}; existing records stay readable`;
  return { json: { subject, versions, permanent }, lines: [line] };
};

export const compatibilityLevel: SchemasVerb = async (registry, { subject, set }) => {
  // Setting the level does not require the permission to read it.
  const before = set && (await registry.compatibility(subject).catch(() => undefined));
  if (set !== undefined) await registry.setCompatibility(set, subject);
  const compatibility = set ?? (await registry.compatibility(subject));
  // Without the permission to describe the subject, there is no remark.
  const isNew = subject !== undefined && !(await hasVersions(registry, subject).catch(() => true));
  const remarks = isNew ? [`${subject} has no versions yet`] : [];
  if (before && !isNew) remarks.push(...assessCompatibility(before, compatibility));
  return { json: { subject: subject ?? null, compatibility }, lines: [compatibility], remarks };
};
