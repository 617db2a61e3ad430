// Rules for config changes in a cluster that came from Kafka, or still has Kafka nodes.

import {
  brokersWithoutExtensions,
  type ClusterImage,
  unicodeSpaceProblem,
} from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";

export type Configs = ReadonlyMap<string, string>;

/**
 * The configs to validate: `altered` without the unchanged ones that are invalid already. Kafka or
 * another release stored those, and they must not block other changes. `check` throws Refusal.
 */
export function withoutLegacy(
  altered: Configs,
  stored: Configs,
  check: (configs: Configs) => void,
): Configs {
  const isValid = (configs: Configs): boolean => {
    try {
      check(configs);
      return true;
    } catch (error) {
      if (error instanceof Refusal) return false;
      throw error;
    }
  };
  if (isValid(stored)) return altered;
  const isLegacy = ([name, value]: [string, string]): boolean =>
    stored.get(name) === value && !isValid(new Map([[name, value]]));
  return new Map([...altered].filter((entry) => !isLegacy(entry)));
}

/** Rejects new values that would keep a Kafka broker from starting. */
export function checkReadableByKafka(
  changes: readonly { readonly name: string; readonly value: string | null }[],
): void {
  for (const { name, value } of changes) {
    const problem = unicodeSpaceProblem(name, value);
    if (problem !== undefined) throw new Refusal("INVALID_CONFIG", `${problem}: remove it`);
  }
}

/** A broker without the extensions would ignore such a config for the partitions that it leads. */
export function checkExtensions(
  image: ClusterImage,
  changes: readonly { readonly name: string; readonly value: string | null }[],
): void {
  const own = changes.find(({ name, value }) => name.startsWith("odradek.") && value !== null);
  const brokers = own === undefined ? [] : brokersWithoutExtensions(image);
  if (brokers.length === 0) return;
  throw new Refusal(
    "INVALID_CONFIG",
    `Cannot set ${own?.name} while brokers run Kafka or an older release ` +
      `(${brokers.join(", ")}): upgrade them, or unregister those that were removed`,
  );
}
