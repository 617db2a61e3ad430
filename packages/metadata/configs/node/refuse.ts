// How a node says no to its configuration: one line that names the keys with their values and
// origins, what is wrong, and what to do.

import { Fault } from "@odradek/base";
import { type BrokerConfigName, brokerDefinition } from "../catalogue.ts";
import { named } from "../resolve.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { meantBy } from "../unknown_keys.ts";

/** Longer defaults say nothing to anybody. */
const DEFAULT_SHOWN_MAX = 40;

/** Throws Fault "configuration". `why` says what is wrong and, after a semicolon, what to do. */
export function refuseKeys(
  config: ResolvedConfig,
  keys: readonly BrokerConfigName[],
  why: string,
): never {
  throw new Fault("configuration", `Cannot start with ${namedKeys(config, keys)}: ${why}`);
}

/** Keys with their values and origins. */
export function namedKeys(config: ResolvedConfig, keys: readonly BrokerConfigName[]): string {
  return keys.map((key) => {
    const { text, source } = config.read(key);
    if (source === "broker" || source === "cluster") {
      return named({ name: key, text: text ?? "", origin: "dynamic config" });
    }
    const setting = config.settings.get(key);
    if (setting !== undefined) return named(setting);
    if (text === null) return `${key} unset${misspelling(config, key)}`;
    return text.length > DEFAULT_SHOWN_MAX ? `${key} (default)` : `${key}="${text}" (default)`;
  }).join(", ");
}

/** A node that refuses to start has not logged its warnings of unknown keys. */
function misspelling(config: ResolvedConfig, key: BrokerConfigName): string {
  for (const { name, origin } of config.settings.values()) {
    if (brokerDefinition(name) !== undefined || meantBy(name) !== key) continue;
    return ` (misspelt as ${name}, ${origin})`;
  }
  return "";
}
