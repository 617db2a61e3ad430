// Dynamic security configs fail closed. For other keys `ResolvedConfig` skips a stored value that
// it cannot read, but here the static value would readmit the users or CAs that were removed.

import { Fault } from "@odradek/base";
import { brokerDefinition, withoutListener } from "../catalogue.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { usesGroups } from "./oauth.ts";
import {
  isSaslMechanism,
  isUnused,
  type ListenerLogins,
  passwordsOf,
  readJaas,
  readLogins,
  type SaslMechanismConfig,
  type SaslSources,
} from "./sasl.ts";

const MECHANISMS_KEY = "sasl.enabled.mechanisms";

/** The keys of a listener whose stored value is invalid, or has an unresolved reference. */
function unreadableKeys(config: ResolvedConfig, listener: string): string[] {
  const prefix = prefixOf(listener);
  return [...config.dynamic.broker.keys()].filter((name) => {
    const { scope, hasEffect } = brokerDefinition(name) ?? {};
    if (scope !== "per-broker" || !hasEffect || config.read(name).source === "broker") return false;
    if (name !== withoutListener(name)) return name.startsWith(prefix);
    return config.read(prefix + name).source === "default";
  });
}

function prefixOf(listener: string): string {
  return `listener.name.${listener.toLowerCase()}.`;
}

function unreadableText(names: readonly string[]): string {
  const why = "it is invalid, or has a reference that cannot be resolved";
  return `Cannot read the dynamic config ${names.join(", ")}: ${why}`;
}

/** Describes the dynamic TLS configs of a listener that cannot be read; undefined if all can. */
export function unreadableTls(config: ResolvedConfig, listener: string): string | undefined {
  const isTls = (name: string): boolean => withoutListener(name).startsWith("ssl.");
  const names = unreadableKeys(config, listener).filter(isTls);
  return names.length === 0 ? undefined : unreadableText(names);
}

export interface UsableLogins extends ListenerLogins {
  /** One line for each mechanism that is disabled, with the cause and the remedy. */
  readonly errors: readonly string[];
  /** Whether any listener of the node reads groups from tokens. */
  readonly usesGroups: boolean;
}

/**
 * Like `readLogins`, but omits each mechanism that a dynamic config makes unusable. Throws Fault
 * "configuration" only if the static configuration is unusable too.
 */
export function readUsableLogins(
  sources: SaslSources,
  listener: { readonly name: string; readonly securityProtocol: string },
): UsableLogins | undefined {
  const { config } = sources;
  const atStart = config.withDynamic({ cluster: new Map(), broker: new Map() });
  const own = readLogins({ ...sources, config: atStart }, listener);
  if (own === undefined) return undefined;
  const mechanisms: SaslMechanismConfig[] = [];
  const errors: string[] = [];
  const names = [...new Set(config.valueFor(listener.name, MECHANISMS_KEY))];
  const isIntact = unreadableKeys(config, listener.name).length === 0;
  for (const name of names.length === 0 ? [""] : names) {
    try {
      const place = isSaslMechanism(name) && { listener: listener.name, mechanism: name };
      if (isIntact && names.length > 1 && place && isUnused(sources, place)) continue;
      mechanisms.push(...readMechanism(sources, listener, name));
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const cause = error.message.replace(/^Cannot start with/, "Cannot use");
      errors.push(
        `SASL ${name && `mechanism ${name} `}is disabled on listener ${listener.name}. ${cause}. ` +
          "Correct or delete the node's dynamic SASL configs, or list them in " +
          "odradek.ignore.dynamic.configs; then restart the node",
      );
    }
  }
  return { failureDelayMs: own.failureDelayMs, mechanisms, errors, usesGroups: usesGroups(config) };
}

/** Reads a listener as if it had only this mechanism. Throws Fault "configuration". */
function readMechanism(
  sources: SaslSources,
  listener: Parameters<typeof readLogins>[1],
  mechanism: string,
): readonly SaslMechanismConfig[] {
  const { config } = sources;
  const prefix = prefixOf(listener.name);
  const unreadable = unreadableKeys(config, listener.name).filter(
    (name) =>
      withoutListener(name) === MECHANISMS_KEY ||
      (mechanism === "GSSAPI" && withoutListener(name).startsWith("sasl.kerberos.")) ||
      name.startsWith(`${prefix}${mechanism.toLowerCase()}.`),
  );
  if (unreadable.length > 0) throw new Fault("configuration", unreadableText(unreadable));
  const broker = new Map(config.dynamic.broker).set(prefix + MECHANISMS_KEY, mechanism);
  const alone = config.withDynamic({ ...config.dynamic, broker });
  return readLogins({ ...sources, config: alone }, listener)?.mechanisms ?? [];
}

/**
 * Returns a function for the PLAIN users of a listener under the newest configuration. While its
 * JAAS config is unusable there are none, and `report` gets the cause once.
 */
export function followPlainUsers(
  sources: Omit<SaslSources, "config"> & { readonly newest: () => ResolvedConfig },
  listener: string,
  report: (message: string) => void,
): () => ReadonlyMap<string, string> {
  const read = (config: ResolvedConfig): ReadonlyMap<string, string> => {
    try {
      const prefix = `${prefixOf(listener)}plain.`;
      const unreadable = unreadableKeys(config, listener).filter((key) => key.startsWith(prefix));
      if (unreadable.length > 0) throw new Fault("configuration", unreadableText(unreadable));
      return passwordsOf(
        readJaas({ ...sources, config }, { listener, mechanism: "PLAIN" }).options,
      );
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const cause = error.message.replace(/^Cannot start with/, "Cannot use");
      report(`Listener ${listener} has no PLAIN users until its config is corrected. ${cause}`);
      return new Map();
    }
  };
  let last: { config: ResolvedConfig; users: ReadonlyMap<string, string> } | undefined;
  return () => {
    const config = sources.newest();
    if (last?.config !== config) last = { config, users: read(config) };
    return last.users;
  };
}
