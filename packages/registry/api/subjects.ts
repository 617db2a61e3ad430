// The routes under /subjects and /compatibility.

import type { Operation } from "@odradek/network";
import { invalidSchema } from "../analysis/sources.ts";
import { decideDeleteSubject, decideDeleteVersion } from "../decide/delete.ts";
import {
  checkNewSchema,
  findIncompatibilities,
  findVersion,
  resolveCandidate,
} from "../decide/lookup.ts";
import { decideRegister, findRegistered, type Registration } from "../decide/register.ts";
import { RegistryError, schemaNotFound, subjectNotFound, versionNotFound } from "../errors.ts";
import { metadataProperty } from "../model/contract.ts";
import { isId, type JsonFields } from "../model/json.ts";
import type { SubjectVersion } from "../model/schema.ts";
import { DEFAULT_CONTEXT, qualify, splitSubject } from "../model/subject.ts";
import { LATEST, requireVersion, requireVersions } from "../state/queries.ts";
import type { RegistryState } from "../state/state.ts";
import {
  candidateOf,
  formatted,
  SCHEMA_FIELDS,
  type SentSchema,
  schemaIn,
  versionBody,
} from "./bodies.ts";
import {
  type ApiCall,
  type ApiRoutes,
  BareSchema,
  checkName,
  flag,
  page,
  readBody,
  subjectOf,
  versionOf,
} from "./call.ts";
import { PAGING } from "./inputs.ts";

export const SUBJECT_ROUTES: ApiRoutes = {
  "GET /subjects": [listSubjects, "subjectPrefix", "deleted", "deletedOnly", ...PAGING],
  "POST /subjects/:subject": [lookUp, "normalize", "deleted", "format"],
  "DELETE /subjects/:subject": [deleteSubject, "permanent"],
  "GET /subjects/:subject/metadata": [latestWithMetadata, "key", "value", "deleted", "format"],
  "GET /subjects/:subject/versions": [
    listVersions,
    "deleted",
    "deletedOnly",
    "deletedAsNegative",
    ...PAGING,
  ],
  "POST /subjects/:subject/versions": [register, "normalize", "format"],
  // The path makes two parameters redundant: franz-go repeats `subject` from a lookup by id, and
  // KafkaJS's client adds the `name` of the reference that it follows.
  "GET /subjects/:subject/versions/:version": [
    async (call) => versionBody(await readVersion(call)),
    "deleted",
    "format",
    "referenceFormat",
    "subject",
    "name",
  ],
  "DELETE /subjects/:subject/versions/:version": [deleteVersion, "permanent"],
  "GET /subjects/:subject/versions/:version/schema": [
    async (call) => new BareSchema((await readVersion(call)).schema.text),
    "deleted",
    "format",
  ],
  "GET /subjects/:subject/versions/:version/referencedby": [listReferrers, "deleted", ...PAGING],
  "POST /compatibility/subjects/:subject/versions": [testCompatibility, "normalize", "verbose"],
  "POST /compatibility/subjects/:subject/versions/:version": [
    testCompatibility,
    "normalize",
    "verbose",
  ],
};

/** Authorizes each attempt anew, because an alias may change the subject in between. */
function authorizedSubject(call: ApiCall, state: RegistryState, operation: Operation): string {
  const subject = subjectOf(call, state);
  call.permissions.require(operation, subject);
  return subject;
}

/** Bodies share a memory budget, so one is read only for a caller that may send it. */
async function authorizedBody(call: ApiCall, operation: Operation): Promise<JsonFields> {
  await call.store.readImmutable((state) => authorizedSubject(call, state, operation));
  return await readBody(call, SCHEMA_FIELDS);
}

/** The subjects that `subjectPrefix` selects, or `fallback` without it. `:*:` is any context. */
export function subjectsWithPrefix(
  call: ApiCall,
  state: RegistryState,
  fallback: string,
): readonly string[] {
  const given = call.query.get("subjectPrefix") ?? fallback;
  const isAnyContext = given.startsWith(":*:");
  const wanted = splitSubject(isAnyContext ? given.slice(3) : qualify(given, call.context));
  return state.subjects.filter((subject) => {
    const { context, name } = splitSubject(subject);
    return (isAnyContext || context === wanted.context) && name.startsWith(wanted.name);
  });
}

function listSubjects(call: ApiCall): Promise<readonly string[]> {
  const [deleted, deletedOnly] = [flag(call, "deleted"), flag(call, "deletedOnly")];
  return call.store.read((state) => {
    const fallback = call.context === DEFAULT_CONTEXT ? ":*:" : "";
    const listed = subjectsWithPrefix(call, state, fallback).filter((subject) => {
      const isLive = state.versions(subject, { deleted: true }).some((one) => !one.isDeleted);
      const isWanted = deletedOnly ? !isLive : deleted || isLive;
      return isWanted && call.permissions.allows("Describe", subject);
    });
    return page(call, listed);
  });
}

function listVersions(call: ApiCall): Promise<readonly number[]> {
  const deletedOnly = flag(call, "deletedOnly");
  const deleted = deletedOnly || flag(call, "deleted");
  const negates = flag(call, "deletedAsNegative");
  return call.store.read((state) => {
    const numbers = requireVersions(state, authorizedSubject(call, state, "Describe"), { deleted })
      .filter(({ isDeleted }) => isDeleted || !deletedOnly)
      .map(({ version, isDeleted }) => (isDeleted && negates ? -version : version));
    return page(call, numbers);
  });
}

function readVersion(call: ApiCall): Promise<SubjectVersion> {
  const [version, deleted] = [versionOf(call), flag(call, "deleted")];
  return call.store.read((state) => {
    const subject = subjectOf(call, state);
    if (!call.permissions.allowsVersion(state, state.version(subject, version))) {
      call.permissions.require("Read", subject);
    }
    return formatted(call, state, requireVersion(state, { subject, version }, { deleted }));
  });
}

function listReferrers(call: ApiCall): Promise<readonly number[]> {
  const version = versionOf(call);
  return call.store.read((state) => {
    const subject = authorizedSubject(call, state, "Describe");
    const entry = requireVersion(state, { subject, version }, { deleted: version !== LATEST });
    const ids = state
      .referrers(entry)
      .filter((one) => !one.isDeleted || flag(call, "deleted"))
      .filter((one) => call.permissions.allows("Describe", one.subject))
      .map(({ id }) => id);
    return page(
      call,
      [...new Set(ids)].sort((a, b) => a - b),
    );
  });
}

function latestWithMetadata(call: ApiCall): Promise<object> {
  const { query } = call;
  const values = query.getAll("value");
  const matches = ({ schema }: SubjectVersion): boolean =>
    query.getAll("key").every((key, at) => metadataProperty(schema, key) === values[at]);
  return call.store.read((state) => {
    const subject = authorizedSubject(call, state, "Read");
    const deleted = flag(call, "deleted");
    const entry = requireVersions(state, subject, { deleted }).findLast(matches);
    if (entry === undefined) throw schemaNotFound();
    return versionBody(formatted(call, state, entry));
  });
}

async function lookUp(call: ApiCall): Promise<object> {
  await call.store.readImmutable((state) => referencedVersions(call, state));
  const sent = schemaIn(await readBody(call, SCHEMA_FIELDS));
  return await call.store.read((state) => {
    const subject = subjectOf(call, state);
    const versions =
      referencedVersions(call, state) ??
      requireVersions(state, subject, { deleted: flag(call, "deleted") });
    const candidate = resolveCandidate(state, candidateOf(call, state, { ...sent, subject }));
    const entry = findVersion(state, candidate, {
      versions,
      kinds: ["same", "inlined", "respelled", "stripped"],
    });
    if (entry !== undefined) return versionBody(formatted(call, state, entry));
    call.permissions.require("Read", subject);
    throw schemaNotFound();
  });
}

/**
 * The versions that the caller may read only through references: Protobuf serializers look up each
 * import. Undefined if it may read the whole subject. Throws RegistryError if it may read nothing.
 */
function referencedVersions(call: ApiCall, state: RegistryState): SubjectVersion[] | undefined {
  const { permissions } = call;
  const subject = subjectOf(call, state);
  const live = permissions.allows("Read", subject)
    ? []
    : state.versions(subject, { deleted: false });
  const readable = live.filter((entry) => permissions.allowsVersion(state, entry));
  if (readable.length > 0) return readable;
  permissions.require("Read", subject);
  return undefined;
}

async function register(call: ApiCall): Promise<object> {
  const body = await authorizedBody(call, "Write");
  const isContractOnly =
    (body["schema"] ?? "") === "" && Boolean(body["metadata"] ?? body["ruleSet"]);
  const sent = schemaIn(isContractOnly ? { ...body, schema: "" } : body);
  const [id, version] = [numberIn(body, "id"), numberIn(body, "version") || undefined];
  const registration = (state: RegistryState): Registration => {
    const subject = authorizedSubject(call, state, "Write");
    checkName(subject);
    const complete = isContractOnly ? withLatestText(state, subject, sent) : sent;
    const candidate = candidateOf(call, state, { ...complete, subject });
    return { ...candidate, id, version, isContractOnly, sizeBytesMax: call.sizeBytesMax };
  };
  // Every producer registers its schema when it starts. That must not wait for other writes, nor
  // fail while the topic has no leader.
  const { store, request } = call;
  const entry =
    (await store.read((state) => findRegistered(state, registration(state)))) ??
    (await store.write((state) => decideRegister(state, registration(state)), request.signal));
  return versionBody(await store.readImmutable((state) => formatted(call, state, entry)));
}

/** Completes a registration that changes only the metadata or the rule set. */
function withLatestText(state: RegistryState, subject: string, sent: SentSchema): SentSchema {
  const latest = state.versions(subject, { deleted: false }).at(-1);
  if (latest === undefined) throw invalidSchema("schema is required for a subject's first version");
  const { metadata, ruleSet, references } = sent.schema;
  if (references.length > 0) throw invalidSchema("schema is required with references");
  return { ...sent, schema: { ...latest.schema, metadata, ruleSet } };
}

/** Clients send null or -1 for no value. */
function numberIn(body: JsonFields, name: "id" | "version"): number | undefined {
  const value = body[name] ?? -1;
  if (value === -1 || isId(value)) return value === -1 ? undefined : (value as number);
  throw invalidSchema(`${name} must be an integer from 0 to 2147483647`);
}

function deleteSubject(call: ApiCall): Promise<number[]> {
  const permanent = flag(call, "permanent");
  return call.store.write((state) => {
    const subject = authorizedSubject(call, state, "Delete");
    return decideDeleteSubject(state, { subject, permanent });
  }, call.request.signal);
}

function deleteVersion(call: ApiCall): Promise<number> {
  const [version, permanent] = [versionOf(call), flag(call, "permanent")];
  return call.store.write((state) => {
    const subject = authorizedSubject(call, state, "Delete");
    return decideDeleteVersion(state, { subject, version, permanent });
  }, call.request.signal);
}

async function testCompatibility(call: ApiCall): Promise<object> {
  const version = "version" in call.params ? versionOf(call) : undefined;
  const sent = schemaIn(await authorizedBody(call, "Read"));
  const verbose = flag(call, "verbose");
  const testing = call.store.read((state) => {
    const subject = authorizedSubject(call, state, "Read");
    const live = state.versions(subject, { deleted: false });
    const versions = version === undefined ? live : selectVersion(subject, live, version);
    const candidate = resolveCandidate(state, candidateOf(call, state, { ...sent, subject }));
    checkNewSchema(state, candidate);
    return findIncompatibilities(state, candidate, versions);
  });
  const messages = await testing.catch((error: unknown) => {
    // As in Confluent, an invalid schema is a verdict only if the response can give the reason.
    if (verbose && error instanceof RegistryError && error.kind === "INVALID_SCHEMA")
      return [error.message];
    throw error;
  });
  const verdict = { is_compatible: messages.length === 0 };
  return verbose ? { ...verdict, messages } : verdict;
}

/** Any schema is compatible with the latest version of a subject that has none. */
function selectVersion(
  subject: string,
  live: readonly SubjectVersion[],
  version: number,
): readonly SubjectVersion[] {
  if (version === LATEST) return live.slice(-1);
  const selected = live.filter((entry) => entry.version === version);
  if (selected.length > 0) return selected;
  throw live.length === 0 ? subjectNotFound(subject) : versionNotFound(version);
}
