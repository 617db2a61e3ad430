// Which settings a broker, or all brokers together, may be given while they run (KIP-226).

import { referencesIn } from "@odradek/base/texts/references";
import { Refusal } from "@odradek/protocol/refusal";
import { brokerDefinition, withoutListener } from "../catalogue.ts";
import { isStoreKey } from "../security/altered_tls.ts";
import { problemOfLogin } from "../security/sasl.ts";
import { problemOfTlsValue } from "../security/tls.ts";
import { parseConfig } from "../parse.ts";
import { unknownOwnKeyProblem } from "../unknown_keys.ts";

export interface BrokerSettingsOptions {
  /** Meant for all brokers, not for one of them. */
  readonly isForAll: boolean;
}

/**
 * Throws Refusal, as Kafka does, for a read-only key, a per-broker key that is set for all brokers,
 * and an invalid value. An unknown key is accepted, unless it begins with `odradek.`.
 */
export function checkBrokerSettings(
  settings: ReadonlyMap<string, string>,
  { isForAll }: BrokerSettingsOptions,
): void {
  const names = [...settings.keys()];
  const scopeOf = (name: string) => brokerDefinition(name)?.scope;
  refuseIfAny(
    names.filter((name) => scopeOf(name) === "read-only"),
    "Cannot update these configs dynamically",
  );
  refuseIfAny(
    names.filter((name) => isForAll && scopeOf(name) === "per-broker"),
    "Cannot update these configs at default cluster level, broker id must be specified",
  );
  refuseIfAny(
    names.filter((name) => isStoreKey(name) && withoutListener(name) === name),
    "These security configs can be dynamically updated only per-listener using the listener prefix",
  );
  for (const [name, text] of settings) checkValue(name, text);
}

function refuseIfAny(names: readonly string[], why: string): void {
  if (names.length === 0) return;
  throw new Refusal("INVALID_REQUEST", `${why}: [${names.join(", ")}]`);
}

function checkValue(name: string, text: string): void {
  if (name === "config.providers" && text.trim() !== "") refuseProviders(name);
  const unknown = unknownOwnKeyProblem(name);
  if (unknown !== undefined) throw new Refusal("INVALID_CONFIG", `Cannot set ${name}: ${unknown}`);
  const definition = brokerDefinition(name);
  // Only the brokers themselves can look up references.
  if (definition === undefined || referencesIn(text).length > 0) return;
  const parsed = parseConfig(definition, text);
  if (!parsed.ok) throw new Refusal("INVALID_REQUEST", parsed.problem);
  const problem = problemOfLogin(name, text) ?? problemOfTlsValue(withoutListener(name), text);
  if (problem !== undefined) {
    throw new Refusal("INVALID_REQUEST", `Cannot use ${name}: ${problem}`);
  }
}

/** Who may alter a configuration shall not say as well which files its references may read. */
function refuseProviders(name: string): never {
  const remedy = "define config providers in the static configuration";
  throw new Refusal("INVALID_REQUEST", `Cannot set ${name} on running nodes: ${remedy}`);
}
