// The metrics that clients have pushed (KIP-714), from all brokers.

import { BrokerRefused, type Cluster } from "@odradek/client";
import { readReport } from "@odradek/client/admin/report";
import {
  CLIENT_METRICS_FILE,
  type PushingClient,
} from "@odradek/protocol/messages/odradek/client_metrics_report";
import { ifResponding } from "../snapshot/responding.ts";

export interface ClientInstance extends PushingClient {
  /** The broker that received the last push. */
  readonly broker: number;
}

export interface ClientMetrics {
  /** Sorted by client id. */
  readonly instances: readonly ClientInstance[];
  /** Brokers that did not respond, or run Kafka or an older release. Their clients are missing. */
  readonly unreachable: readonly number[];
}

/**
 * Lists all instances without their values, or one instance with them. Needs Describe and
 * DescribeConfigs on the cluster.
 */
export async function readClientMetrics(cluster: Cluster, instanceId = ""): Promise<ClientMetrics> {
  const nodes = await cluster.persist(() => cluster.nodes());
  const all = await Promise.all(
    nodes.map(({ id }) =>
      ifResponding(cluster, instancesOn(cluster, id, instanceId)).catch(unlessOlder),
    ),
  );
  // A client that has changed brokers is on both for a while. The newest push wins.
  const oldestFirst = all.flatMap((found) => found ?? []).sort((a, b) => b.ageMs - a.ageMs);
  const newest = new Map(oldestFirst.map((one) => [`${one.instanceId} ${one.principal}`, one]));
  return {
    instances: [...newest.values()].sort(
      (a, b) => a.clientId.localeCompare(b.clientId) || a.instanceId.localeCompare(b.instanceId),
    ),
    unreachable: nodes.filter((_, i) => all[i] === undefined).map(({ id }) => id),
  };
}

function unlessOlder(error: unknown): undefined {
  const codes = ["UNSUPPORTED_VERSION", "INVALID_REQUEST"];
  if (error instanceof BrokerRefused && codes.includes(error.error)) return undefined;
  throw error;
}

async function instancesOn(
  cluster: Cluster,
  broker: number,
  instanceId: string,
): Promise<ClientInstance[]> {
  const link = await cluster.link({ node: broker });
  const files = await Array.fromAsync(
    readReport(link, "client-metrics", { partition: instanceId }),
  );
  const bytes = files.find(({ name }) => name === CLIENT_METRICS_FILE)?.bytes;
  const clients: PushingClient[] = bytes ? JSON.parse(new TextDecoder().decode(bytes)) : [];
  return clients.map((client) => ({ ...client, broker }));
}
