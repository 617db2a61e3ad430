// Reports exemptions from the guards. One is meant for a single change, and is easily forgotten.

import type { Cluster } from "@odradek/client";
import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { ifAvailable } from "../assessment/reads.ts";
import { readAccess } from "../snapshot/access.ts";
import type { Finding } from "./findings.ts";
import type { Way } from "./way.ts";

export const EXEMPTION_REMEDY =
  "remove the key from the configuration files, or run " +
  `odradek configs --alter --broker-defaults --delete-config ${EXEMPT_KEY}`;

export function exemptionText(value: string): string {
  return `no guard or topic policy protects ${value}`;
}

/** Needs DescribeConfigs on the cluster. Each broker may have the key in its own file. */
export async function exemptionFindings(cluster: Cluster, { nodes }: Way): Promise<Finding[]> {
  const reached = nodes.filter(
    ({ node, visit }) => !node.isFenced && !visit.deadEnd && visit.isMeant,
  );
  if (reached.length === 0) return [];
  const may = await ifAvailable(cluster, readAccess(cluster));
  if (!may?.("DescribeConfigs")) return [];
  const values = await Promise.all(reached.map(({ node }) => exemptionsAt(cluster, node.id)));
  return [...new Set(values.flat())].map((value) => ({
    hop: "guards",
    fault: null,
    warning: `${EXEMPT_KEY} is set, so ${exemptionText(value)}`,
    remedy: EXEMPTION_REMEDY,
  }));
}

async function exemptionsAt(cluster: Cluster, id: number): Promise<string[]> {
  const resource = { type: "broker", name: `${id}` } as const;
  const described = cluster.admin.describeConfigs([resource], { keys: [EXEMPT_KEY] });
  const entries = (await ifAvailable(cluster, described))?.get(resource);
  if (!Array.isArray(entries)) return [];
  return entries.flatMap(({ name, value }) => (name === EXEMPT_KEY && value ? [value] : []));
}
