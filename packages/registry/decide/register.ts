// Decides the registration of a schema under a subject.

import { invalidSchema } from "../analysis/sources.ts";
import { RegistryError } from "../errors.ts";
import {
  isSameContract,
  metadataProperty,
  VERSION_PROPERTY,
  withVersionProperty,
} from "../model/contract.ts";
import { INT32_MAX } from "../model/json.ts";
import {
  digestOf,
  guidOf,
  isDescriptor,
  isSameDefinition,
  memoryBytes,
  type SubjectVersion,
} from "../model/schema.ts";
import { contextOf, DEFAULT_CONTEXT } from "../model/subject.ts";
import { effectiveConfig, effectiveMode, UNSUPPORTED_SETTINGS } from "../state/queries.ts";
import { newRecord, TENANT, versionRecord } from "../state/records.ts";
import type { RegistryState } from "../state/state.ts";
import {
  type CandidateSchema,
  checkNewSchema,
  findDefinition,
  findIncompatibilities,
  findVersion,
  printCandidate,
  type ResolvedCandidate,
  resolveCandidate,
} from "./lookup.ts";
import type { RegistryDecision } from "./repairs.ts";
import { checkWritable, notPermitted } from "./settings.ts";

export interface Registration extends CandidateSchema {
  /** Undefined: the registry chooses. */
  readonly id: number | undefined;
  readonly version: number | undefined;
  /** Whether it only edits the latest version's metadata or rules, so no older one matches. */
  readonly isContractOnly: boolean;
  /** The limit of `RegistryState.sizeBytes`. */
  readonly sizeBytesMax: number;
}

type ResolvedRegistration = Registration & ResolvedCandidate;

/** A larger record could not be copied to a topic with the default `max.message.bytes`. */
const RECORD_BYTES_MAX = 1_000_000;

/** The live version that already has the schema, and the id and number that were requested. */
export function findRegistered(
  state: RegistryState,
  registration: Registration,
): SubjectVersion | undefined {
  const { subject, version } = registration;
  const id = requestedId(state, registration);
  const versions = state
    .versions(subject, { deleted: false })
    .slice(registration.isContractOnly ? -1 : 0)
    .filter((one) => one.id === (id ?? one.id) && one.version === (version ?? one.version));
  // In a text, adding or removing an unresolved option is a change. A descriptor cannot have one,
  // and a repeated import must find the text that an earlier release stored without it.
  const isLoose = id !== undefined || isDescriptor(registration.schema);
  const kinds = ["same", "respelled", isLoose ? "stripped" : "inlined"] as const;
  const resolved = resolve(state, registration);
  const found = findVersion(state, resolved, { versions, kinds });
  const isPinned = id !== undefined || version !== undefined;
  return found && !isPinned && needsMapEntries(state, resolved, found) ? undefined : found;
}

/**
 * A client that declares map entries counts them in message indexes, which Java misreads if the
 * text has `map<>`. It gets a version of its own, unless that would fail or revive an old schema.
 */
function needsMapEntries(
  state: RegistryState,
  registration: ResolvedRegistration,
  found: SubjectVersion,
): boolean {
  const { subject, sent, normalize, analysis } = registration;
  if (sent.type !== "PROTOBUF" || normalize || sent.text === found.schema.text) return false;
  const { withMaps: text, strictProblem } = analysis.print(state, registration);
  if (text === undefined || strictProblem !== undefined) return false;
  const config = effectiveConfig(state, subject);
  return (
    effectiveMode(state, subject) === "READWRITE" &&
    UNSUPPORTED_SETTINGS.every((name) => config[name] === undefined) &&
    state.versions(subject, { deleted: false }).at(-1)?.version === found.version &&
    analysis.fingerprints(state, [found])[0]?.printed === digestOf({ ...sent, text })
  );
}

function resolve(state: RegistryState, registration: Registration): ResolvedRegistration {
  const { subject, id } = registration;
  const isImport = id !== undefined && effectiveMode(state, subject) === "IMPORT";
  return { ...registration, ...resolveCandidate(state, registration, { isImport }) };
}

/** Throws RegistryError. */
export function decideRegister(
  state: RegistryState,
  registration: Registration,
): RegistryDecision<SubjectVersion> {
  const registered = findRegistered(state, registration);
  if (registered !== undefined) return { records: [], reply: registered };
  const { subject } = registration;
  checkWritable(state, subject);
  const resolved = resolve(state, registration);
  const isImport = effectiveMode(state, subject) === "IMPORT";
  const entry = isImport ? importedVersion(state, resolved) : newVersion(state, resolved);
  const record = versionRecord(entry);
  const bytes = new TextEncoder().encode(record.value ?? "").length;
  if (bytes > RECORD_BYTES_MAX) {
    const what = `The schema takes ${bytes} bytes when stored`;
    throw new RegistryError("TOO_LARGE", `${what}; the limit is ${RECORD_BYTES_MAX}`);
  }
  if (state.sizeBytes + memoryBytes(entry.schema) > registration.sizeBytesMax) {
    const remedy = "delete schemas permanently, or raise odradek.schema.registry.max.bytes";
    throw new RegistryError("TOO_LARGE", `The schema registry is full; ${remedy}`);
  }
  const context = contextOf(subject);
  const isDeclared = context === DEFAULT_CONTEXT || state.contexts.get(context)?.isDeclared;
  const declaration = newRecord({ type: "CONTEXT", context }, { tenant: TENANT, context });
  return { records: isDeclared ? [record] : [declaration, record], reply: entry };
}

/** Some clients send 0 for no id, so it counts only in an import. */
function requestedId(state: RegistryState, { subject, id }: Registration): number | undefined {
  return id === 0 && effectiveMode(state, subject) !== "IMPORT" ? undefined : id;
}

function newVersion(state: RegistryState, registration: ResolvedRegistration): SubjectVersion {
  const { subject } = registration;
  if (requestedId(state, registration) !== undefined) {
    throw notPermitted(`Subject '${subject}' is not in IMPORT mode, so the id cannot be chosen`);
  }
  const config = effectiveConfig(state, subject);
  const unsupported = UNSUPPORTED_SETTINGS.find((name) => config[name] !== undefined);
  if (unsupported !== undefined) {
    const remedy = "delete that config, and send metadata and rules with each schema";
    throw notPermitted(
      `Subject '${subject}' has ${unsupported}, which is not supported; ${remedy}`,
    );
  }
  const version = nextVersion(state, subject);
  if ((registration.version ?? version) !== version) {
    throw invalidSchema(`The next version is ${version}; another one requires IMPORT mode`);
  }
  checkNewSchema(state, registration);
  const live = state.versions(subject, { deleted: false });
  const messages = findIncompatibilities(state, registration, live);
  if (messages.length > 0) {
    const what = `The schema is incompatible with an earlier version of subject '${subject}'`;
    throw new RegistryError("INCOMPATIBLE", `${what}: ${messages.join("; ")}`);
  }
  return assignId(state, registration, version);
}

/** Reuses the id of an equal schema in the context, if there is one. */
function assignId(
  state: RegistryState,
  registration: ResolvedRegistration,
  version: number,
): SubjectVersion {
  const { subject, analysis } = registration;
  const printed = printCandidate(state, registration).schema;
  const isNumbered = metadataProperty(printed, VERSION_PROPERTY) !== undefined;
  const schema = isNumbered ? withVersionProperty(printed, version) : printed;
  const [context, guid] = [contextOf(subject), guidOf(schema)];
  const isPeer = (one: SubjectVersion): boolean =>
    contextOf(one.subject) === context && isSameContract(one.schema, schema);
  const versions = state.versions(subject, { deleted: true }).filter(isPeer);
  const same =
    findIn(state.guids.get(guid), (one) => isPeer(one) && isSameDefinition(one.schema, schema)) ??
    findDefinition(state, registration, { versions, kind: "same" }) ??
    analysis.reprinted(state, { subject, schema });
  // An id has one text. If a damaged log has given it two, only the first may spread.
  const [owner] = same === undefined ? [] : state.withId(context, same.id);
  if (
    same !== undefined &&
    owner !== undefined &&
    isEquivalent(state, registration, [owner, same])
  ) {
    return { ...owner, subject, version, isDeleted: false };
  }
  return { subject, version, id: nextId(state, context), guid, schema, isDeleted: false };
}

function isEquivalent(
  state: RegistryState,
  { analysis }: Registration,
  [one, other]: readonly [SubjectVersion, SubjectVersion],
): boolean {
  if (!isSameContract(one.schema, other.schema)) return false;
  if (isSameDefinition(one.schema, other.schema)) return true;
  const [first, second] = analysis.fingerprints(state, [one, other]);
  return first?.printed === second?.printed;
}

function importedVersion(state: RegistryState, registration: Registration): SubjectVersion {
  const { subject, id, normalize, parts, analysis } = registration;
  if (id === undefined) throw notPermitted(`Subject '${subject}' is in IMPORT mode; send an id`);
  const { schema } = printCandidate(state, registration);
  const version = registration.version ?? nextVersion(state, subject);
  const occupant = state.version(subject, version);
  if (occupant !== undefined && occupant.id !== id) {
    throw notPermitted(`Version ${version} of subject '${subject}' already has id ${occupant.id}`);
  }
  const [owner] = state.withId(contextOf(subject), id);
  if (owner === undefined) {
    // The guid is a hash of the text, so printing it again would orphan records that carry it.
    const stored = normalize || isDescriptor(registration.schema) ? schema : registration.schema;
    const [guid, isForeign] = [guidOf(stored, parts), stored.text !== schema.text];
    return { subject, version, id, guid, schema: stored, isDeleted: false, isForeign };
  }
  const [{ printed, normalized } = {}] = analysis.fingerprints(state, [owner]);
  if (![printed, normalized].includes(digestOf(schema)) || !isSameContract(owner.schema, schema)) {
    throw notPermitted(`Id ${id} already belongs to another schema`);
  }
  return { ...owner, subject, version, isDeleted: false };
}

function nextVersion(state: RegistryState, subject: string): number {
  const highest = state.versions(subject, { deleted: true }).at(-1)?.version ?? 0;
  if (highest < INT32_MAX) return highest + 1;
  throw notPermitted(`Subject '${subject}' has reached the highest version number`);
}

function nextId(state: RegistryState, context: string): number {
  const highest = state.contexts.get(context)?.highestId ?? 0;
  if (highest < INT32_MAX) return highest + 1;
  throw notPermitted(`Context ${context} has reached the highest schema id`);
}

function findIn<T>(all: Iterable<T>, matches: (one: T) => boolean): T | undefined {
  for (const one of all) if (matches(one)) return one;
  return undefined;
}
