// Maintenance mode is a cluster-wide dynamic config, so it needs no record that Kafka lacks.

import { EXTENSION_STATE } from "./extensions/table.ts";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "./image.ts";

export const MAINTENANCE_KEY = EXTENSION_STATE.maintenance.key;

const CLUSTER_DEFAULTS = configKey(CONFIG_RESOURCE.broker, "");

/** Parses a comma-separated list, and skips entries that are not broker ids. */
export function parseBrokerIds(list: string): number[] {
  return list
    .split(",")
    .filter((entry) => /^\s*\d+\s*$/.test(entry))
    .map(Number);
}

/** The brokers that lead a partition only if no other replica can. */
export function maintenanceBrokers({ configs }: ClusterImage): readonly number[] {
  const list = configs.get(CLUSTER_DEFAULTS)?.get(MAINTENANCE_KEY);
  return list === undefined ? [] : parseBrokerIds(list);
}

/** The replicas in the order in which they are elected: those in maintenance come last. */
export function leaderCandidates<Id extends number>(
  replicas: readonly Id[],
  inMaintenance: readonly number[],
): readonly Id[] {
  if (inMaintenance.length === 0) return replicas;
  const rank = (id: Id): number => Number(inMaintenance.includes(id));
  return replicas.toSorted((a, b) => rank(a) - rank(b));
}
