// Three nodes in three racks, with users, ACLs and a console each.

import type { Cluster } from "@odradek/client";
import type { SchemaRegistryClient } from "@odradek/serdes";
import { freePorts, type NodeProcess, startProcess } from "../harness/processes.ts";
import { ThreeNodes } from "../integration/three_nodes.ts";
import { connectAsAdmin, consoleUrlOf, registryAsAdmin, securedSettings } from "./secured.ts";

const HOST = "127.0.0.1";
const EXTRA_BROKER = 4;

export interface DemoCluster extends AsyncDisposable {
  readonly nodes: ThreeNodes;
  /** The console of node 1. */
  readonly url: string;
  readonly registry: SchemaRegistryClient;
  /** A client of the super user, which is closed with the cluster. */
  connect(clientId?: string): Cluster;
  /** Starts node 4, which is only a broker. The caller stops it. */
  addBroker(): Promise<NodeProcess>;
}

export async function startDemoCluster(): Promise<DemoCluster> {
  // Node N has the ports `base + N` for brokers, `+ 4` for controllers and `+ 8` for users.
  const base = (await freePorts(13)) - 1;
  const registryPort = base + 13;
  const settingsOf = (id: number): string[] => [
    ...securedSettings([
      `PLAINTEXT://${HOST}:${base + id}`,
      `USERS://${HOST}:${base + 8 + id}`,
      ...(id === EXTRA_BROKER ? [] : [`CONTROLLER://${HOST}:${base + 4 + id}`]),
    ]),
    `broker.rack=eu-west-1${"abca"[id - 1]}`,
    ...(id === 1 ? [`odradek.schema.registry.listener=${HOST}:${registryPort}`] : []),
    "offsets.topic.num.partitions=6",
    "transaction.state.log.num.partitions=3",
    "share.coordinator.state.topic.num.partitions=3",
  ];
  const nodes = await ThreeNodes.start({
    placeOf: (id) => ({ port: base + id, controllerPort: base + 4 + id }),
    overridesOf: settingsOf,
  });
  const clients: Cluster[] = [];
  return {
    nodes,
    registry: registryAsAdmin(registryPort),
    url: consoleUrlOf(nodes.outputOf(1)),
    connect(clientId) {
      const client = connectAsAdmin(`${HOST}:${base + 9}`, clientId);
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
