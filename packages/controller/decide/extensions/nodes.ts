// Keeps extension state apart from nodes that do not implement it: such a broker cannot register
// while the state exists, and the state cannot be created while such a node is registered.

import { type ClusterImage, EXTENSIONS_FEATURE, type RegisteredFeature } from "@odradek/metadata";
import { conflictOf } from "@odradek/metadata/extensions/old_nodes";
import type { NodeRequirement } from "@odradek/metadata/extensions/kind";
import { Refusal } from "@odradek/protocol/refusal";
import type { Circumstances } from "../decision.ts";

export interface RegisteringBroker {
  readonly id: number;
  readonly features: readonly RegisteredFeature[];
}

export function checkRegistration(image: ClusterImage, { id, features }: RegisteringBroker): void {
  const level = features.find(({ name }) => name === EXTENSIONS_FEATURE)?.maxSupportedVersion ?? 0;
  const conflict = conflictOf(image, { role: "broker", level });
  if (conflict === undefined) return;
  throw new Refusal("INVALID_REGISTRATION", `Broker ${id} cannot register ${conflict}`);
}

/** Why the state cannot be created; undefined if it can. Nodes that are down count too. */
export function oldNodesProblem(
  image: ClusterImage,
  { level, roles }: NodeRequirement,
  { isVoter }: Pick<Circumstances, "isVoter">,
): string | undefined {
  const brokers = roles.includes("broker") ? [...image.brokers.values()] : [];
  const controllers = roles.includes("controller") ? [...image.controllers.values()] : [];
  const old = [...brokers, ...controllers.filter(({ id }) => isVoter(id))]
    .filter(({ features }) => (features.get(EXTENSIONS_FEATURE)?.max ?? 0) < level)
    .map(({ id }) => id);
  if (old.length === 0) return undefined;
  const ids = [...new Set(old)].sort((a, b) => a - b).join(", ");
  const remedy = "upgrade them, or unregister those that were removed";
  return `Some nodes run Kafka or an older release (${ids}): ${remedy}`;
}

/** Throws Refusal UNSUPPORTED_VERSION if the state cannot be created. */
export function checkNodes(
  image: ClusterImage,
  requirement: NodeRequirement,
  circumstances: Circumstances,
): void {
  const problem = oldNodesProblem(image, requirement, circumstances);
  if (problem !== undefined) throw new Refusal("UNSUPPORTED_VERSION", problem);
}
