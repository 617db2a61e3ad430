// Finds the version of a subject that has a given schema, and checks a schema's compatibility.

import type { Analysis } from "../analysis/analysis.ts";
import { type Fingerprint, fingerprintOf } from "../analysis/fingerprint.ts";
import { invalidSchema, missingReference, type PlacedSchema } from "../analysis/sources.ts";
import {
  type ContractParts,
  type DataContract,
  isSameContract,
  metadataProperty,
  VERSION_PROPERTY,
  withVersionProperty,
} from "../model/contract.ts";
import {
  isDescriptor,
  isSameDefinition,
  type SchemaContent,
  type SubjectVersion,
  withSortedReferences,
} from "../model/schema.ts";
import { contextOf, qualify } from "../model/subject.ts";
import { effectiveConfig, LATEST } from "../state/queries.ts";
import type { RegistryState } from "../state/state.ts";

/** The schema in a request, as the client has written it. */
export interface CandidateSchema extends PlacedSchema {
  /** The query parameter. The subject's config can also turn normalization on. */
  readonly normalize: boolean;
  readonly parts: ContractParts;
  readonly analysis: Analysis;
}

/** Its `schema` is the one that a new version would have, before printing. */
export interface ResolvedCandidate extends CandidateSchema {
  /** The schema before anything was inherited or sorted. */
  readonly sent: SchemaContent;
}

/**
 * Pins references to the latest version, applies the subject's `normalize` setting, and inherits
 * absent metadata and rules from the latest version. An import takes nothing from the subject.
 */
export function resolveCandidate(
  state: RegistryState,
  candidate: CandidateSchema,
  { isImport = false } = {},
): ResolvedCandidate {
  const { subject, schema, parts } = candidate;
  const references = schema.references.map((reference) => {
    if (reference.version !== LATEST) return reference;
    const referred = qualify(reference.subject, contextOf(subject));
    const latest = state.versions(referred, { deleted: false }).at(-1);
    if (latest === undefined) throw missingReference(referred, LATEST);
    return { ...reference, version: latest.version };
  });
  const sent = { ...schema, references };
  const normalize =
    candidate.normalize || (!isImport && effectiveConfig(state, subject)["normalize"] === true);
  const latest = isImport ? undefined : state.versions(subject, { deleted: false }).at(-1)?.schema;
  const resolved = {
    ...(normalize ? withSortedReferences(sent) : sent),
    metadata: (parts.hasMetadata ? sent : latest)?.metadata,
    ruleSet: (parts.hasRuleSet ? sent : latest)?.ruleSet,
  };
  return { ...candidate, normalize, sent, schema: resolved };
}

/** The candidate as it would be stored. Throws RegistryError if it cannot be parsed. */
export function printCandidate(state: RegistryState, candidate: CandidateSchema): PlacedSchema {
  const { subject, schema, normalize, analysis } = candidate;
  const { text, normalized } = analysis.print(state, candidate);
  return { subject, schema: { ...schema, text: normalize ? normalized : text } };
}

/**
 * `same`: the definitions are equal, however each was printed.
 * `inlined`: the candidate inlines the version's Avro references, as generated classes do.
 * `respelled`: one declares the entries of Protobuf maps where the other has `map<>`.
 * `stripped`: they are equal without unresolved Protobuf options and imports. Descriptors lack
 * those, and so do texts that earlier releases imported.
 */
export type MatchKind = "same" | "inlined" | "respelled" | "stripped";

/**
 * The newest of `versions` that has the schema. Closer matches come first, so that a looser one
 * never changes the id that a producer gets.
 */
export function findVersion(
  state: RegistryState,
  candidate: ResolvedCandidate,
  {
    versions,
    kinds,
  }: { readonly versions: readonly SubjectVersion[]; readonly kinds: readonly MatchKind[] },
): SubjectVersion | undefined {
  const { sent, schema, parts } = candidate;
  const inherited = parts.hasMetadata ? schema : withVersionProperty(schema);
  const contracts: ((entry: SubjectVersion) => boolean)[] = [
    (entry) => isSameContract(entry.schema, sent),
    (entry) => hasContract(entry, sent),
    (entry) => hasContract(entry, inherited),
  ];
  for (const kind of kinds) {
    for (const matches of contracts) {
      const found = findDefinition(state, candidate, { versions: versions.filter(matches), kind });
      if (found !== undefined) return found;
    }
  }
  // An invalid schema is an error rather than a miss.
  if (versions.length > 0) candidate.analysis.print(state, candidate);
  return undefined;
}

/** Either side may lack VERSION_PROPERTY. */
function hasContract({ schema, version }: SubjectVersion, wanted: DataContract): boolean {
  const isNumbered = metadataProperty(wanted, VERSION_PROPERTY) !== undefined;
  return isSameContract(withVersionProperty(schema, isNumbered ? version : undefined), wanted);
}

/** Like `findVersion`, but disregards metadata and rule sets. */
export function findDefinition(
  state: RegistryState,
  candidate: ResolvedCandidate,
  { versions, kind }: { readonly versions: readonly SubjectVersion[]; readonly kind: MatchKind },
): SubjectVersion | undefined {
  const { sent, normalize, analysis } = candidate;
  const withText = (text: string): SubjectVersion | undefined =>
    versions.findLast((entry) => isSameDefinition(entry.schema, { ...sent, text }));
  // Most serializers send the stored text, which needs no parser.
  const verbatim = normalize ? undefined : withText(sent.text);
  if (verbatim !== undefined || versions.length === 0) return verbatim;
  const texts = analysis.print(state, candidate);
  const exact = withText(normalize ? texts.normalized : texts.text);
  if (exact !== undefined) return exact;
  const wanted = fingerprintOf(sent, texts);
  const hasUnresolved = wanted.stripped !== undefined && !isDescriptor(sent);
  const form = normalize ? "normalized" : "printed";
  const respelled = (one: Fingerprint): string =>
    normalize ? one.normalized : (one.withMaps ?? one.printed);
  const stripped = (one: Fingerprint): string => one.stripped?.[form] ?? respelled(one);
  const matches = (stored: Fingerprint, at: number): boolean => {
    if (kind === "same") return stored[form] === wanted[form];
    if (kind === "inlined") return stored.inlined === wanted.normalized;
    if (kind === "respelled") return respelled(stored) === respelled(wanted);
    // Both texts have kept their options, so the difference is real.
    if (stored.stripped && hasUnresolved && !versions[at]?.isForeign) return false;
    return stripped(stored) === stripped(wanted);
  };
  return versions[analysis.fingerprints(state, versions).findLastIndex(matches)];
}

/** Throws RegistryError unless the candidate is valid as a new schema. */
export function checkNewSchema(state: RegistryState, candidate: CandidateSchema): void {
  for (const { subject, version } of candidate.schema.references) {
    const referred = qualify(subject, contextOf(candidate.subject));
    if (state.version(referred, version)?.isDeleted !== false) {
      throw missingReference(referred, version);
    }
  }
  const { strictProblem } = candidate.analysis.print(state, candidate);
  const isValidated = effectiveConfig(state, candidate.subject)["validateNewSchemas"] !== false;
  if (strictProblem === undefined || !isValidated) return;
  throw invalidSchema(`${strictProblem} (the config validateNewSchemas=false allows this)`);
}

/** Why the subject's compatibility level forbids the candidate after `versions`; empty if not. */
export function findIncompatibilities(
  state: RegistryState,
  candidate: CandidateSchema,
  versions: readonly SubjectVersion[],
): readonly string[] {
  const config = effectiveConfig(state, candidate.subject);
  const { compatibilityLevel: level, compatibilityGroup: group } = config;
  if (level === "NONE") return [];
  const groupOf = ({ schema }: PlacedSchema): unknown =>
    typeof group === "string" ? metadataProperty(schema, group) : undefined;
  const peers = versions.filter((entry) => groupOf(entry) === groupOf(candidate));
  return candidate.analysis.incompatibilities(state, candidate, {
    level,
    policy: config["compatibilityPolicy"] === "LENIENT" ? "LENIENT" : "STRICT",
    previous: level.endsWith("_TRANSITIVE") ? peers : peers.slice(-1),
  });
}
