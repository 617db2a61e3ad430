// The keys in which a dynamic configuration may use references. Errors and logs quote the values of
// ordinary keys, so a reference there would let a principal with AlterConfigs read the node's
// secrets. No message quotes the value of a password key.

import { referencesIn } from "@odradek/base/texts/references";
import { brokerDefinition } from "../catalogue.ts";
import type { ConfigType } from "../definition.ts";

const PASSWORD_KEYS_ONLY =
  "a dynamic configuration may use references only in keys of type password; set the value itself";
const FREE_FORM_TYPES: readonly ConfigType[] = ["string", "list", "class"];

/** Why a request may not set this value; undefined if it may. */
export function problemOfNewReference(name: string, text: string): string | undefined {
  const type = brokerDefinition(name)?.type;
  // The value of an unknown key is stored, but never resolved.
  if (type === undefined || type === "password" || referencesIn(text).length === 0) return;
  return PASSWORD_KEYS_ONLY;
}

/**
 * Whether references that are already stored for a key are resolved. Besides password keys this
 * holds for numbers, booleans and choices, which Kafka or an earlier release may have stored: such
 * a value cannot disclose a string, and ignoring a retention setting would delete records.
 */
export function resolvesStoredReferences(name: string): boolean {
  const definition = brokerDefinition(name);
  if (definition === undefined) return false;
  return !FREE_FORM_TYPES.includes(definition.type) || definition.validity?.isChoice === true;
}

/** One warning for each stored value whose references are not resolved. */
export function storedReferenceWarnings(config: {
  readonly dynamic: Readonly<Record<"cluster" | "broker", ReadonlyMap<string, string>>>;
}): string[] {
  return [...config.dynamic.cluster, ...config.dynamic.broker]
    .filter(([name, text]) => brokerDefinition(name) !== undefined && referencesIn(text).length > 0)
    .filter(([name]) => !resolvesStoredReferences(name))
    .map(([name]) => `The dynamic value of ${name} is not used: ${PASSWORD_KEYS_ONLY}`);
}
