// The routes under /schemas: lookups by id and guid, and the list of all schemas.

import { SCHEMA_TYPES } from "@odradek/schemas/schema";
import { schemaNotFound } from "../errors.ts";
import { rulesOf } from "../model/contract.ts";
import { type SubjectVersion, schemaFields } from "../model/schema.ts";
import {
  contextOf,
  DEFAULT_CONTEXT,
  joinSubject,
  qualify,
  splitSubject,
} from "../model/subject.ts";
import type { RegistryState } from "../state/state.ts";
import { formatted, versionBody } from "./bodies.ts";
import { type ApiCall, type ApiRoutes, BareSchema, flag, LazyList, page } from "./call.ts";
import { badRequest, PAGING } from "./inputs.ts";
import { subjectsWithPrefix } from "./subjects.ts";

export const SCHEMA_ROUTES: ApiRoutes = {
  "GET /schemas/ids/:id": [getSchema, "subject", "format", "referenceFormat", "fetchMaxId"],
  "GET /schemas/ids/:id/schema": [getText, "subject", "format"],
  "GET /schemas/ids/:id/subjects": [listSubjects, "subject", "deleted", ...PAGING],
  "GET /schemas/ids/:id/versions": [listVersions, "subject", "deleted", ...PAGING],
  "GET /schemas/guids/:guid": [getSchema, "subject", "format", "referenceFormat"],
  "GET /schemas/guids/:guid/ids": [listIds],
  "GET /schemas/types": [() => SCHEMA_TYPES],
  "GET /schemas": [listSchemas, "subjectPrefix", "deleted", "latestOnly", "ruleType", ...PAGING],
};

function getSchema(call: ApiCall): Promise<object> {
  const hasMaxId = flag(call, "fetchMaxId");
  const query = (state: RegistryState): object => {
    const { subject, version, guid, schema, timestampMs: ts } = findSchema(call, state);
    const maxId = hasMaxId ? state.contexts.get(contextOf(subject))?.highestId : undefined;
    const requested = call.params["guid"]?.toLowerCase();
    return { subject, version, guid: requested ?? guid, ...schemaFields(schema), ts, maxId };
  };
  return hasMaxId ? call.store.read(query) : call.store.readImmutable(query);
}

function getText(call: ApiCall): Promise<BareSchema> {
  return call.store.readImmutable((state) => new BareSchema(findSchema(call, state).schema.text));
}

/** Prefers a version of the subject in `?subject=`. */
function findSchema(call: ApiCall, state: RegistryState): SubjectVersion {
  const { permissions, query, context } = call;
  const first = permissions.firstReadable(versionsOf(call, state));
  if (first === undefined) throw schemaNotFound();
  const subject = qualify(query.get("subject") ?? "", context);
  const named = state
    .versions(subject, { deleted: true })
    .findLast(({ id, guid }) => id === first.id && guid === first.guid);
  return formatted(call, state, named && permissions.allows("Read", subject) ? named : first);
}

async function listSubjects(call: ApiCall): Promise<readonly string[]> {
  return page(call, [...new Set((await listUses(call)).map(({ subject }) => subject))]);
}

async function listVersions(call: ApiCall): Promise<object[]> {
  return page(call, await listUses(call)).map(({ subject, version }) => ({ subject, version }));
}

function listIds(call: ApiCall): Promise<object[]> {
  return call.store.read((state) => {
    const visible = [...versionsOf(call, state)].filter(({ subject }) =>
      call.permissions.allows("Describe", subject),
    );
    const ids = new Map(visible.map(({ subject, id }) => [contextOf(subject), id]));
    return [...ids.keys()].sort().map((context) => ({ context, id: ids.get(context) }));
  });
}

/** The versions that have the id or guid in the path. `?subject=` selects the id's context. */
function versionsOf(call: ApiCall, state: RegistryState): Iterable<SubjectVersion> {
  const { guid, id: text = "" } = call.params;
  if (guid !== undefined) return state.guids.get(guid.toLowerCase());
  const id = /^\d+$/.test(text) ? Number(text) : -1;
  const hint = call.query.get("subject") ?? "";
  const { context, name } = splitSubject(qualify(hint, call.context));
  const found = state.contexts.get(context)?.ids.first(id);
  const isExplicit = context !== DEFAULT_CONTEXT || name !== hint || name === "";
  if (found !== undefined || isExplicit) return state.withId(context, id);
  // A deserializer that knows nothing of contexts still names the subject of its topic.
  return [...state.contexts.keys()].flatMap((other) => {
    const subject = joinSubject({ context: other, name });
    return [...state.withId(other, id)].filter((entry) => entry.subject === subject);
  });
}

function listUses(call: ApiCall): Promise<SubjectVersion[]> {
  const deleted = flag(call, "deleted");
  return call.store.read((state) => {
    const all = [...versionsOf(call, state)];
    if (all.length === 0) throw schemaNotFound();
    return all
      .filter((one) => deleted || !one.isDeleted)
      .filter(({ subject }) => call.permissions.allows("Describe", subject))
      .sort((a, b) =>
        a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1,
      );
  });
}

async function listSchemas(call: ApiCall): Promise<LazyList<SubjectVersion>> {
  const [deleted, latestOnly] = [flag(call, "deleted"), flag(call, "latestOnly")];
  const { query } = call;
  if (query.get("format")) {
    throw badRequest('The parameter "format" is not supported in a list; get each schema by id');
  }
  const ruleType = query.get("ruleType");
  const entries = await call.store.read((state) =>
    subjectsWithPrefix(call, state, "")
      .filter((subject) => call.permissions.allows("Read", subject))
      .flatMap((subject) => state.versions(subject, { deleted }).slice(latestOnly ? -1 : 0))
      .filter(({ schema }) => !ruleType || rulesOf(schema).some(({ type }) => type === ruleType)),
  );
  return new LazyList(page(call, entries), versionBody);
}
