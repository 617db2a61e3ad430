// The name by which a plan identifies its cluster.

import type { Cluster } from "@odradek/client";
import { readAccess } from "../snapshot/access.ts";
import { ifAvailable } from "./reads.ts";

const KEY = "odradek.cluster.name";
/** Several brokers are queried at once, so that a dead one causes no delay. */
const BROKERS_MAX = 3;

/** Undefined if the cluster has no name, or the user may not read the configs of brokers. */
export function readClusterName(cluster: Cluster): Promise<string | undefined> {
  return ifAvailable(cluster, readName(cluster));
}

async function readName(cluster: Cluster): Promise<string | undefined> {
  if (cluster.settings.ofControllers) return undefined;
  const may = await readAccess(cluster);
  if (!may("DescribeConfigs")) return undefined;
  const reads = (await cluster.nodes()).slice(0, BROKERS_MAX).map(async ({ id }) => {
    const resource = { type: "broker", name: `${id}` } as const;
    return (await cluster.admin.describeConfigs([resource], { keys: [KEY] })).get(resource);
  });
  const entries = await Promise.any(reads).catch(() => undefined);
  return (Array.isArray(entries) && entries.find(({ name }) => name === KEY)?.value) || undefined;
}

/** `production (MkU3OEVBNTcwNTJENDM2Qg)`, or only the id. */
export function clusterLabel(id: string | null | undefined, name: string | undefined): string {
  return name === undefined ? `${id}` : `${name} (${id})`;
}
