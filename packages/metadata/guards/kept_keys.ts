// AlterConfigs deletes every key that it omits. A tool written for Kafka does not know Odradek's
// state and policies, so these cluster-wide configs stay.

import type { BrokerConfigName } from "../configs/catalogue.ts";
import { CONFIG_RESOURCE } from "../image.ts";

const KEPT_KEYS: ReadonlySet<string> = new Set<BrokerConfigName>([
  "odradek.balancing.state",
  "odradek.maintenance.brokers",
  "odradek.topic.policies",
]);

export function isKeptIfOmitted(
  { resourceType, resourceName }: { readonly resourceType: number; readonly resourceName: string },
  key: string,
): boolean {
  return resourceType === CONFIG_RESOURCE.broker && resourceName === "" && KEPT_KEYS.has(key);
}
