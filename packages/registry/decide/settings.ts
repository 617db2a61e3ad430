// Decides changes to the config and the mode of a scope: a subject or a context.

import { RegistryError } from "../errors.ts";
import type { JsonFields } from "../model/json.ts";
import { contextOf, isContextScope } from "../model/subject.ts";
import { effectiveConfig, effectiveMode, ownConfig, type RegistryMode } from "../state/queries.ts";
import { newRecord } from "../state/records.ts";
import type { RegistryState } from "../state/state.ts";
import type { RegistryDecision } from "./repairs.ts";

/** Merges `changes` into the config that the scope has set itself. */
export function decideSetConfig(
  state: RegistryState,
  scope: string,
  changes: JsonFields,
): RegistryDecision<undefined> {
  checkWritable(state, scope);
  const config = { ...ownConfig(state, scope), ...changes };
  return { records: [newRecord({ type: "CONFIG", subject: scope }, config)], reply: undefined };
}

/** Replies with the config before the deletion. */
export function decideDeleteConfig(
  state: RegistryState,
  scope: string,
): RegistryDecision<JsonFields> {
  const reply = requireConfig(state, scope);
  checkWritable(state, scope);
  return { records: state.spellings.tombstones({ type: "CONFIG", subject: scope }), reply };
}

export function decideSetMode(
  state: RegistryState,
  scope: string,
  { mode, force }: { readonly mode: RegistryMode; readonly force: boolean },
): RegistryDecision<undefined> {
  const isEntering = mode === "IMPORT" && effectiveMode(state, scope) !== "IMPORT";
  const isLive = (subject: string): boolean =>
    state.versions(subject, { deleted: false }).length > 0;
  if (isEntering && !force && state.subjectsIn(scope).some(isLive)) {
    throw notPermitted(`${describe(scope)} has schemas; set force=true to import into it`);
  }
  return { records: [newRecord({ type: "MODE", subject: scope }, { mode })], reply: undefined };
}

/** Also deletes the modes of `subjects`. Replies with the scope's mode before the deletion. */
export function decideDeleteMode(
  state: RegistryState,
  scope: string,
  subjects: readonly string[],
): RegistryDecision<string> {
  const records = [scope, ...subjects].flatMap((subject) =>
    state.spellings.tombstones({ type: "MODE", subject }),
  );
  return { records, reply: requireMode(state, scope) };
}

/** The context keeps its config, its mode and its highest id. */
export function decideDeleteContext(
  state: RegistryState,
  scope: string,
): RegistryDecision<undefined> {
  if (state.subjectsIn(scope).length > 0) {
    const message = `${describe(scope)} is not empty; delete its subjects permanently first`;
    throw new RegistryError("CONTEXT_NOT_EMPTY", message);
  }
  const records = state.spellings.tombstones({ type: "CONTEXT", context: contextOf(scope) });
  return { records, reply: undefined };
}

/** A subject's own config, or a context's effective one. Throws RegistryError if there is none. */
export function requireConfig(state: RegistryState, scope: string): JsonFields {
  const effective = effectiveConfig(state, scope);
  const config = isContextScope(scope) ? effective : ownConfig(state, scope);
  // Clients expect a level in every config.
  if (config !== undefined) return { compatibilityLevel: effective.compatibilityLevel, ...config };
  throw new RegistryError("CONFIG_NOT_FOUND", `Subject '${scope}' has no config of its own`);
}

/** Like `requireConfig`. */
export function requireMode(state: RegistryState, scope: string): string {
  const inherited = isContextScope(scope) ? effectiveMode(state, scope) : undefined;
  const mode = state.modes.get(scope) ?? inherited;
  if (mode !== undefined) return mode;
  throw new RegistryError("MODE_NOT_FOUND", `Subject '${scope}' has no mode of its own`);
}

export function checkWritable(state: RegistryState, scope: string): void {
  if (!effectiveMode(state, scope).startsWith("READONLY")) return;
  throw notPermitted(`${describe(scope)} is in read-only mode`);
}

export function notPermitted(message: string): RegistryError {
  return new RegistryError("NOT_PERMITTED", message);
}

function describe(scope: string): string {
  if (scope === "") return "The registry";
  return `${isContextScope(scope) ? "Context" : "Subject"} '${scope}'`;
}
