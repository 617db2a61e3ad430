// Reads a boolean config from one broker.

import type { Cluster } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { CONFIG_RESOURCE } from "@odradek/metadata/image";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";

/** Requires DescribeConfigs on the cluster. It does not retry. */
export async function isEnabledOn(cluster: Cluster, node: number, key: string): Promise<boolean> {
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: String(node) };
  const resources = [{ ...resource, configurationKeys: [key] }];
  const link = await cluster.link({ node });
  const { results } = await link.ask(DescribeConfigs, { resources });
  return results.some(({ errorCode, errorMessage, configs }) => {
    throwIfRefused(errorCode, errorMessage);
    return configs.some(({ name, value }) => name === key && value === "true");
  });
}
