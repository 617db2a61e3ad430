// Questions that both reads and writes ask of the state.

import { type CompatibilityLevel, isCompatibilityLevel } from "@odradek/schemas/levels";
import { subjectNotFound, versionNotFound } from "../errors.ts";
import type { JsonFields } from "../model/json.ts";
import type { SubjectVersion } from "../model/schema.ts";
import { contextOf, joinSubject, qualify } from "../model/subject.ts";
import type { RegistryState } from "./state.ts";

/** The version number that stands for the latest. */
export const LATEST = -1;
export const MODES = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"] as const;
export type RegistryMode = (typeof MODES)[number];

export type EffectiveConfig = JsonFields & { readonly compatibilityLevel: CompatibilityLevel };

/** These would add metadata and rules to new schemas. Ignoring them could skip encryption. */
export const UNSUPPORTED_SETTINGS = [
  "defaultMetadata",
  "overrideMetadata",
  "defaultRuleSet",
  "overrideRuleSet",
];

/** The scope that all contexts inherit from. */
const ALL_CONTEXTS = ":.__GLOBAL:";

/** A scope and those that it inherits from, the most specific first. */
function scopesOf(scope: string): string[] {
  return [scope, joinSubject({ context: contextOf(scope), name: "" }), ALL_CONTEXTS];
}

/** The config that a scope has set itself, without null fields; undefined if it has none. */
export function ownConfig(state: RegistryState, scope: string): JsonFields | undefined {
  const stored = state.configs.get(scope);
  if (stored === undefined) return undefined;
  const isSetting = ([name, value]: [string, unknown]): boolean =>
    value !== null && !["subject", "offset", "ts"].includes(name);
  return Object.fromEntries(Object.entries(stored).filter(isSetting));
}

/** Inherits each field separately. */
export function effectiveConfig(state: RegistryState, scope: string): EffectiveConfig {
  const [own, ...inherited] = scopesOf(scope).map((one) => ownConfig(state, one));
  const merged: JsonFields = { ...inherited[1], ...inherited[0], alias: undefined, ...own };
  const level = merged["compatibilityLevel"];
  return { ...merged, compatibilityLevel: isCompatibilityLevel(level) ? level : "BACKWARD" };
}

/** The subject that a name is an alias of, or else that name. Aliases do not chain. */
export function resolveAlias(state: RegistryState, subject: string): string {
  const alias = state.configs.get(subject)?.["alias"];
  return typeof alias === "string" && alias ? qualify(alias, contextOf(subject)) : subject;
}

/** A stored mode that this release does not know, such as FORWARD, forbids writes. */
export function effectiveMode(state: RegistryState, scope: string): RegistryMode {
  const [stored = "READWRITE"] = scopesOf(scope).flatMap((one) => state.modes.get(one) ?? []);
  return MODES.find((mode) => mode === stored) ?? "READONLY";
}

/** Like `state.versions`, but throws RegistryError if there are none. */
export function requireVersions(
  state: RegistryState,
  subject: string,
  options: { readonly deleted: boolean },
): readonly SubjectVersion[] {
  const versions = state.versions(subject, options);
  if (versions.length === 0) throw subjectNotFound(subject);
  return versions;
}

/** `version` may be LATEST. Throws RegistryError if the subject or the version does not exist. */
export function requireVersion(
  state: RegistryState,
  { subject, version }: Pick<SubjectVersion, "subject" | "version">,
  options: { readonly deleted: boolean },
): SubjectVersion {
  const versions = requireVersions(state, subject, options);
  const found = version === LATEST ? versions.at(-1) : state.version(subject, version);
  if (found === undefined || (found.isDeleted && !options.deleted)) throw versionNotFound(version);
  return found;
}
