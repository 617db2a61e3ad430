// What the user may do on the cluster resource. Views that poll check it first, because brokers log
// every denied request.

import type { Cluster } from "@odradek/client";
import type { Link } from "@odradek/client/cluster/link";
import { throwIfRefused } from "@odradek/client/refused";
import { ACL_OPERATIONS, type AccessOperation } from "@odradek/protocol/acls";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";

/** Without Describe it is false for all operations; if the broker does not report them, true. */
export type ClusterAccess = (operation: AccessOperation) => boolean;

export async function accessAt(link: Link): Promise<ClusterAccess> {
  if (link.versionOf(DescribeCluster) === undefined) return () => true;
  const response = await link.ask(DescribeCluster, { includeClusterAuthorizedOperations: true });
  throwIfRefused(response.errorCode, response.errorMessage);
  const bits = response.clusterAuthorizedOperations;
  return (operation) => bits < 0 || (bits & (1 << ACL_OPERATIONS[operation])) !== 0;
}

export function readAccess(cluster: Cluster): Promise<ClusterAccess> {
  return cluster.persist(async () => accessAt(await cluster.link("any")));
}
