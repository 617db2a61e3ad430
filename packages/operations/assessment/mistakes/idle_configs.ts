// Finds the broker configs that are stored, but that a running broker does not apply. Pure.

import type { ConfigChange } from "@odradek/client";
import { brokerDefinition } from "@odradek/metadata/configs/catalogue";
import { DELAYED_EFFECTS } from "@odradek/metadata/configs/definition";
import type { Consequence } from "../change.ts";

export function idleConfigs(changes: readonly ConfigChange[]): Consequence[] {
  return changes
    .flatMap(({ type, set = {} }) => (type === "broker" ? Object.keys(set) : []))
    .flatMap((key) => {
      const { hasEffect = true, applies } = brokerDefinition(key) ?? {};
      const effect = hasEffect ? applies && DELAYED_EFFECTS[applies] : "It has no effect.";
      if (effect === undefined) return [];
      const message = `Brokers only store ${key}. ${effect.slice(0, -1)}`;
      return { kind: "ineffective-config", needsOverride: false, message };
    });
}
