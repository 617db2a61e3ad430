// Three nodes in three racks, with users, ACLs and a console each.

import type { Cluster } from "@odradek/client";
import type { SchemaRegistryClient } from "@odradek/serdes";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { connectAsAdmin, consoleUrlOf, registryAsAdmin, securedSettings } from "./secured.ts";

const HOST = "127.0.0.1";
const EXTRA_BROKER = 4;

export interface DemoCluster extends AsyncDisposable {
  readonly nodes: TestCluster;
  /** The console of node 1. */
  readonly url: string;
  readonly registry: SchemaRegistryClient;
  /** A client of the super user, which is closed with the cluster. */
  connect(clientId?: string): Cluster;
  /** Starts node 4, which is only a broker. The caller stops it. */
  addBroker(): Promise<NodeProcess>;
}

export async function startDemoCluster(): Promise<DemoCluster> {
  // Node N has the ports `base + N` for brokers, `+ 10` for controllers and `+ 4` for users.
  const base = (await freePorts(9)) - 1;
  const registryPort = base + 9;
  const settingsOf = (id: number): string[] => [
    ...securedSettings([
      `PLAINTEXT://${HOST}:${base + id}`,
      `USERS://${HOST}:${base + 4 + id}`,
      ...(id === EXTRA_BROKER ? [] : [`CONTROLLER://${HOST}:${base + 10 + id}`]),
    ]),
    `broker.rack=eu-west-1${"abca"[id - 1]}`,
    ...(id === 1 ? [`odradek.schema.registry.listener=${HOST}:${registryPort}`] : []),
    "odradek.cluster.name=shop",
    "offsets.topic.num.partitions=6",
    "transaction.state.log.num.partitions=3",
    "share.coordinator.state.topic.num.partitions=3",
  ];
  const nodes = await startCluster({
    port: base + 1,
    configOf: settingsOf,
  });
  const clients: Cluster[] = [];
  return {
    nodes,
    registry: registryAsAdmin(registryPort),
    url: consoleUrlOf(nodes.outputOf(1)),
    connect(clientId) {
      const client = connectAsAdmin(`${HOST}:${base + 5}`, clientId);
      clients.push(client);
      return client;
    },
    addBroker() {
      const overrides = [
        ...settingsOf(EXTRA_BROKER),
        "process.roles=broker",
        `node.id=${EXTRA_BROKER}`,
        "controller.listener.names=CONTROLLER",
        `controller.quorum.bootstrap.servers=${nodes.controllerAddresses}`,
        "cluster.id=AAAAAAAAQACAAAAAAAAAAQ",
      ];
      const dataDir = nodes.folderOf(EXTRA_BROKER);
      return startProcess({ port: base + EXTRA_BROKER, dataDir, overrides });
    },
    async [Symbol.asyncDispose]() {
      for (const client of clients) client.destroy();
      await nodes[Symbol.asyncDispose]();
    },
  };
}
