// Describes the nodes of a cluster, brokers or controllers, by DescribeCluster (KIP-700), or by
// Metadata where a broker does not offer that.

import type { NodeVersions } from "@odradek/network/outgoing/node_versions";
import { errors } from "@odradek/protocol/errors";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import type { Connections } from "../cluster/connections.ts";
import { CONTROLLERS, noBroker } from "../cluster/controllers.ts";
import type { NodeView } from "../cluster/view.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { throwIfRefused } from "../refused.ts";

export interface DescribeClusterOptions {
  /** Includes brokers that are fenced: registered, but not in use (KIP-1073). Default: false. */
  readonly includeFenced?: boolean;
}

const DESCRIBE_CLUSTER_NAMES: OptionNames<DescribeClusterOptions> = {
  of: "describeCluster()",
  known: { includeFenced: true },
  foreign: { includeFencedBrokers: "includeFenced" },
};

/** The first version of the request with fenced brokers. */
const FENCED_SINCE = 2;

export interface DescribedNode extends NodeView {
  /** Whether the broker is registered, but not in use. */
  readonly isFenced: boolean;
}

export interface DescribedCluster {
  /** Null if unknown. */
  readonly clusterId: string | null;
  readonly nodes: readonly DescribedNode[];
}

export function describeCluster(
  cluster: Connections,
  options: DescribeClusterOptions = {},
): Promise<DescribedCluster> {
  checkOptions(options, DESCRIBE_CLUSTER_NAMES);
  return cluster.persist(async () => {
    const link = await cluster.link("any");
    const isOffered = link.versionOf(DescribeCluster) !== undefined;
    if (isOffered) return await fromAnswer(cluster, options);
    const nodes = await cluster.nodes();
    const { clusterId } = cluster.view;
    return { clusterId, nodes: nodes.map((node) => ({ ...node, isFenced: false })) };
  });
}

async function fromAnswer(
  cluster: Connections,
  { includeFenced = false }: DescribeClusterOptions,
): Promise<DescribedCluster> {
  const { ofControllers } = cluster.settings;
  const link = await cluster.link("any");
  const answer = await link.ask(DescribeCluster, (version) => ({
    includeClusterAuthorizedOperations: false,
    ...(ofControllers ? { endpointType: CONTROLLERS } : {}),
    ...(version < FENCED_SINCE ? {} : { includeFencedBrokers: includeFenced }),
  }));
  if (answer.errorCode === errors.MISMATCHED_ENDPOINT_TYPE.code) throw noBroker(link);
  throwIfRefused(answer.errorCode, answer.errorMessage);
  const nodes = answer.brokers.map(({ brokerId: id, host, port, rack, isFenced }) => ({
    id,
    host,
    port,
    rack,
    isFenced,
  }));
  return { clusterId: answer.clusterId, nodes };
}

/** The API versions and features of a node, or of any. */
export function describeOffer(cluster: Connections, node?: number): Promise<NodeVersions> {
  return cluster.persist(async () =>
    (await cluster.link(node === undefined ? "any" : { node })).offer
  );
}
