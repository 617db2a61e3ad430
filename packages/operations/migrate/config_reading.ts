// Reads a configuration with the checks that a node makes at its start, but continues after a
// plugin or feature that Odradek lacks, so that one run lists them all.

import { Fault } from "@odradek/base";
import {
  brokerDefinition,
  checkLogins,
  checkRoutes,
  isRefusedWhenSet,
  type NodeConfig,
  type NodeConfigSources,
  readNodeConfig,
  textOf,
  withoutListener,
} from "@odradek/metadata/configs/mod";
import { securityNearMisses } from "@odradek/metadata/configs/security/near_misses";
import { merged } from "@odradek/metadata/configs/sources/merged";
import { inOrder, settingsOf } from "@odradek/metadata/configs/sources/node_sources";
import { withoutSecrets } from "@odradek/metadata/configs/sources/references";

export interface ConfigReading {
  /** The values as they are written, by key. */
  readonly settings: ReadonlyMap<string, string>;
  /** Each prevents the start. */
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  /** The errors of optional keys: plugins and features that Odradek lacks. */
  readonly unsupported?: readonly string[];
  /** The configuration without those plugins and features; absent if it is still invalid. */
  readonly node?: NodeConfig;
}

/** The image's start script for Strimzi sets this key, which makes a node reject Cruise Control. */
const STRIMZI_OVERRIDE = "odradek.state.listener=:8443";

/** `hasSecrets`: false for a configuration from DescribeConfigs, which omits JAAS entries. */
export function readConfiguration(sources: NodeConfigSources, hasSecrets: boolean): ConfigReading {
  const errors: string[] = [];
  const unsupported: string[] = [];
  const settings = new Map<string, string>();
  const overrides = [...sources.overrides];
  const reset = new Set<string>();
  const shown = (text: string): string => withoutSecrets(text, sources.referenced ?? new Map());
  for (;;) {
    try {
      if (errors.length === 0) {
        for (const [name, { text }] of merged(inOrder(settingsOf(sources)))) {
          settings.set(name, text);
        }
        if (isFromStrimzi(settings)) overrides.push(STRIMZI_OVERRIDE);
      }
      const { node, warnings } = readNodeConfig({ ...sources, overrides });
      const ofSecurity = hasSecrets ? checkSecurity(node).map(shown) : [];
      return { settings, errors, unsupported, node, warnings: [...warnings, ...ofSecurity] };
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const { message } = error;
      errors.push(shown(message));
      const key = [...settings.keys()].find(
        (name) => isOptional(name) && !reset.has(name) && message.includes(` ${name}`),
      );
      if (key === undefined) {
        return { settings, errors: [...new Set(errors)], unsupported, warnings: [] };
      }
      unsupported.push(shown(message));
      reset.add(key);
      overrides.push(`${key}=${defaultOf(key) ?? ""}`);
    }
  }
}

/** The log directories and the metadata directory; none if the configuration is invalid. */
export function directoriesOf(sources: NodeConfigSources): string[] {
  try {
    const { logDirs, metadataLogDir } = readNodeConfig(sources).node;
    return [...new Set([...logDirs, metadataLogDir])];
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return [];
  }
}

/** Odradek's default for a broker key; null if it has none. */
export function defaultOf(name: string): string | null {
  const definition = brokerDefinition(name);
  return definition === undefined ? null : textOf(definition.type, definition.default);
}

function isFromStrimzi(settings: ReadonlyMap<string, string>): boolean {
  return settings.get("controller.listener.names")?.trim() === "CONTROLPLANE-9090";
}

/** Whether the rest of a configuration is still valid without this key. */
function isOptional(name: string): boolean {
  if (name === "remote.log.storage.system.enable") return true;
  return isRefusedWhenSet(withoutListener(name)) || /\.(class|class\.name|reporters)$/.test(name);
}

function checkSecurity(node: NodeConfig): string[] {
  checkRoutes(node);
  const { config, loginSources, listeners } = node;
  return [...checkLogins({ ...loginSources, config }, listeners), ...securityNearMisses(node)];
}
