// Keys for a listener that does not exist. Its name is often misspelt: the real listener then
// has the defaults, such as no demand for certificates.

import { nearest } from "../nearest.ts";
import type { ResolvedConfig } from "../resolved_config.ts";

const PREFIXED = /^listener\.name\.([^.]+)\./;

/** The keys that name listeners. The map of protocols counts, for files that nodes share. */
export const LISTENER_KEYS = [
  "listeners",
  "controller.listener.names",
  "listener.security.protocol.map",
] as const;

/** The listener names, in lower case, in values of {@link LISTENER_KEYS}. */
export function listenerNames(values: readonly (string | null | undefined)[]): string[] {
  const entries = values.flatMap((value) => value?.split(",") ?? []);
  return entries.map((entry) => (entry.split(":", 1)[0] ?? "").trim().toLowerCase());
}

/** Why a key applies to none of the listeners; undefined if it has no prefix or a valid one. */
export function listenerPrefixProblem(key: string, names: readonly string[]): string | undefined {
  const listener = PREFIXED.exec(key)?.[1];
  if (listener === undefined || names.includes(listener)) return undefined;
  const meant = nearest(listener.toLowerCase(), names);
  return `there is no listener ${listener}${meant === undefined ? "" : `; did you mean ${meant}?`}`;
}

/** One line for each such key in the static configuration. */
export function listenerPrefixWarnings(config: ResolvedConfig): string[] {
  const names = listenerNames(LISTENER_KEYS.map((key) => config.read(key).text));
  return [...config.settings.values()].flatMap(({ name, origin }) => {
    // Capital letters have a warning of their own.
    if (/^listener\.name\.[^.]*[A-Z]/.test(name)) return [];
    const problem = listenerPrefixProblem(name, names);
    return problem === undefined ? [] : `${name} (${origin}) has no effect: ${problem}`;
  });
}
