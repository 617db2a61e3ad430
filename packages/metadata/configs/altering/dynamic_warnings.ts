// Log warnings about dynamic configs that are stored but not in effect.

import { isHiddenKey } from "../../extensions/keys.ts";
import { POLICIES_KEY } from "../../guards/policies.ts";
import { BROKER_CONFIGS, brokerDefinition } from "../catalogue.ts";
import { LISTENER_KEYS, listenerNames, listenerPrefixProblem } from "../node/listener_prefixes.ts";
import { HIDDEN, parseConfig } from "../parse.ts";
import { mayBeSecretName } from "../redaction/stray_lines.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { meantBy } from "../unknown_keys.ts";

/** Finding the nearest key takes milliseconds, so further keys of a change are only counted. */
const WARNINGS_MAX = 20;

/** The reason that an unknown key has no effect, with a suggestion if one is similar. */
export function unknownKeyProblem(name: string): string {
  const meant = meantBy(name);
  return `the key is unknown${meant === undefined ? "" : `; did you mean ${meant}?`}`;
}

/** One line for each changed key that is not in effect. `before` is undefined at startup. */
export function dynamicConfigWarnings(
  before: ResolvedConfig | undefined,
  after: ResolvedConfig,
): string[] {
  const atStart = after.withDynamic({ cluster: new Map(), broker: new Map() });
  const listeners = listenerNames(LISTENER_KEYS.map((key) => atStart.read(key).text));
  const warnings: (() => string)[] = [];
  for (const source of ["cluster", "broker"] as const) {
    const [old, current] = [before?.dynamic[source], after.dynamic[source]];
    for (const name of new Set([...current.keys(), ...(old?.keys() ?? [])])) {
      const text = current.get(name);
      if (text === old?.get(name) || isHiddenKey(name)) continue;
      const problem = problemOf(name, listeners) ?? policiesProblem(name, text);
      if (problem !== undefined) {
        if (text === undefined) continue;
        const shown = mayBeSecretName(name, text) ? HIDDEN : name;
        warnings.push(() => `Dynamic config ${shown} has no effect: ${problem()}`);
      } else if (before !== undefined && needsRestart(name)) {
        const effect = "the old value stays in effect until this node restarts";
        warnings.push(() => `Dynamic config ${name} has changed, but ${effect}`);
      }
    }
  }
  const lines = warnings.slice(0, WARNINGS_MAX).map((line) => line());
  const more = warnings.length - lines.length;
  return more === 0 ? lines : [...lines, `${more} more dynamic configs are not in effect`];
}

function needsRestart(name: string): boolean {
  return brokerDefinition(name)?.applies === "restart" && !hasPlainUsers(name);
}

/** Listeners follow the users of PLAIN, unlike other JAAS options. */
export function hasPlainUsers(key: string): boolean {
  return key.endsWith(".plain.sasl.jaas.config");
}

/** Kafka and earlier releases store this key without validating it. */
function policiesProblem(name: string, text = ""): (() => string) | undefined {
  if (name !== POLICIES_KEY) return undefined;
  const parsed = parseConfig(BROKER_CONFIGS[name], text);
  return parsed.ok ? undefined : () => parsed.problem;
}

function problemOf(name: string, listeners: readonly string[]): (() => string) | undefined {
  const definition = brokerDefinition(name);
  if (definition === undefined) return () => unknownKeyProblem(name);
  if (definition.applies === "never") return () => "only the static configuration can set it";
  const problem = listenerPrefixProblem(name, listeners);
  return problem === undefined ? undefined : () => problem;
}
