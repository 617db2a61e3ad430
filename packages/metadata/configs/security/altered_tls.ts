// The configuration that a node would have after its TLS settings are altered, so that the node can
// validate them before they are stored.

import { altered, readAlterations, readReplacement } from "../altering/alterations.ts";
import { brokerDefinition, withoutListener } from "../catalogue.ts";
import type { ResolvedConfig } from "../resolved_config.ts";

/** The stores of a listener, which may be replaced while a node runs (KIP-226). */
const STORE_KEYS: ReadonlySet<string> = new Set([
  "ssl.keystore.type",
  "ssl.keystore.location",
  "ssl.keystore.password",
  "ssl.keystore.key",
  "ssl.keystore.certificate.chain",
  "ssl.key.password",
  "ssl.truststore.type",
  "ssl.truststore.location",
  "ssl.truststore.password",
  "ssl.truststore.certificates",
]);

export function isStoreKey(name: string): boolean {
  return STORE_KEYS.has(withoutListener(name));
}

export function isTlsKey(name: string): boolean {
  return withoutListener(name).startsWith("ssl.") && brokerDefinition(name)?.scope === "per-broker";
}

export interface AlteredKey {
  readonly name: string;
  /** Null: the key is deleted. */
  readonly value: string | null;
  /** As in IncrementalAlterConfigs; absent in AlterConfigs. */
  readonly configOperation?: number;
}

export interface TlsChange {
  readonly config: ResolvedConfig;
  /** The TLS keys that are set or deleted, even if their values stay the same. */
  readonly keys: readonly string[];
}

/**
 * Undefined if no TLS key is affected. `isReplacement`: keys that are not named are deleted. Throws
 * the Refusal that the controller would return for a malformed alteration.
 */
export function withAlteredTls(
  config: ResolvedConfig,
  requested: readonly AlteredKey[],
  isReplacement: boolean,
): TlsChange | undefined {
  const present = config.dynamic.broker;
  const names = [...requested.map(({ name }) => name), ...(isReplacement ? present.keys() : [])];
  const keys = names.filter(isTlsKey);
  if (keys.length === 0) return undefined;
  const broker = isReplacement
    ? readReplacement(requested)
    : altered(readAlterations(requested.map((one) => ({ configOperation: 0, ...one }))), {
        present,
        definitionOf: brokerDefinition,
        inherited: (name) => config.read(name).text,
      });
  return { config: config.withDynamic({ ...config.dynamic, broker }), keys };
}
