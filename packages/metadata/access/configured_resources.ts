// The resources whose dynamic configs have ACLs of their own, rather than those of the cluster.

import { type ClusterImage, CONFIG_RESOURCE, configKey } from "../image.ts";

const TYPES = [
  { type: "Topic", prefix: configKey(CONFIG_RESOURCE.topic, "") },
  { type: "Group", prefix: configKey(CONFIG_RESOURCE.group, "") },
] as const;

/** The topics and groups that have dynamic configs. */
export function* configuredResources({
  configs,
}: Pick<ClusterImage, "configs">): Generator<{ type: "Topic" | "Group"; name: string }> {
  for (const [key] of configs) {
    for (const { type, prefix } of TYPES) {
      if (key.startsWith(prefix)) yield { type, name: key.slice(prefix.length) };
    }
  }
}
