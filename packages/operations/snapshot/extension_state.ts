// Reads a broker's listing of extension state: see metadata/extensions/listing.ts.

import type { Cluster } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { LISTING_KEYS, type Listings } from "@odradek/metadata/extensions/listing";
import { CONFIG_RESOURCE } from "@odradek/metadata/image";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";

/**
 * Combines the listings of these brokers, whose releases and metadata offsets may differ. Returns
 * null if all run Kafka. Needs DescribeConfigs on the cluster.
 */
export async function listExtensionState<Name extends keyof Listings>(
  cluster: Cluster,
  brokers: readonly number[],
  which: Name,
): Promise<Listings[Name][] | null> {
  const key = LISTING_KEYS[which];
  const resources = [
    { resourceType: CONFIG_RESOURCE.broker, resourceName: "", configurationKeys: [key] },
  ];
  const read = async (node: number) => {
    const [result] = (await cluster.ask({ node }, DescribeConfigs, { resources })).results;
    throwIfRefused(result?.errorCode ?? 0, result?.errorMessage);
    return result?.configs.filter(({ name, isSensitive }) => name === key && !isSensitive) ?? [];
  };
  const entries = (await Promise.all(brokers.map((id) => cluster.persist(() => read(id))))).flat();
  if (entries.length === 0) return null;
  const values = new Set(entries.flatMap(({ value }) => value ?? []));
  return Array.from(values, (value) => JSON.parse(value) as Listings[Name]);
}
