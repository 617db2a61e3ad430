// AlterConfigs deletes every key that it omits. A tool written for Kafka does not know Odradek's
// state and policies, so these configs stay.

import type { BrokerConfigName } from "../configs/catalogue.ts";
import { COPY_SOURCE_KEY, MIRRORING_KEY_PREFIX } from "../copies.ts";
import { CONFIG_RESOURCE } from "../image.ts";
import { TIERING_ID_KEY } from "../tiering/topic_tiering.ts";

const KEPT_KEYS: ReadonlySet<string> = new Set<BrokerConfigName>([
  "odradek.balancing.state",
  "odradek.maintenance.brokers",
  "odradek.topic.policies",
]);

/** Begins the keys of the sweep ledger: see tiering/sweep_ledger.ts. */
export const SWEEP_KEY_PREFIX = "odradek.tiered.sweep.";

/** Whether only the controller writes the key. Clients can neither list nor alter it. */
export function isHiddenKey(key: string): boolean {
  if (key.startsWith(MIRRORING_KEY_PREFIX)) return true;
  return key === TIERING_ID_KEY || key === COPY_SOURCE_KEY || key.startsWith(SWEEP_KEY_PREFIX);
}

export function isKeptIfOmitted(
  { resourceType, resourceName }: { readonly resourceType: number; readonly resourceName: string },
  key: string,
): boolean {
  const isClusterWide = resourceType === CONFIG_RESOURCE.broker && resourceName === "";
  return isHiddenKey(key) || (isClusterWide && KEPT_KEYS.has(key));
}
