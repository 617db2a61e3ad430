// The brokers, each behind a proxy: clients know them by the proxies' addresses, and they know each
// other by their own.

import { formatCluster } from "../../../harness/cluster.ts";
import { freePorts, LOOPBACK } from "../../../harness/ports.ts";
import { KAFKA, type Software } from "../../../harness/software.ts";
import { FaultyProxy } from "./faulty_proxy.ts";

export interface ProxiedBrokers extends AsyncDisposable {
  readonly name: string;
  readonly replicas: number;
  readonly proxies: readonly FaultyProxy[];
  /** Addresses of the proxies. */
  readonly addresses: string;
  /** Addresses without a proxy. */
  readonly direct: string;
}

/** The protocols of a broker that has a listener behind a proxy. */
const SETTINGS = [
  "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PROXIED:PLAINTEXT",
  "inter.broker.listener.name=PLAINTEXT",
  "group.initial.rebalance.delay.ms=0",
];

/** Three nodes of Odradek, or one of Kafka. */
export async function startProxiedBrokers(software: Software): Promise<ProxiedBrokers> {
  const replicas = software === KAFKA ? 1 : 3;
  const replication = [
    `default.replication.factor=${replicas}`,
    `min.insync.replicas=${Math.min(2, replicas)}`,
  ];
  const config = [...SETTINGS, ...replication];
  await using stack = new AsyncDisposableStack();
  const nodes = stack.use(await formatCluster({ nodes: replicas, software, config }));
  const proxies: FaultyProxy[] = [];
  const addresses: string[] = [];
  for (const id of nodes.ids) {
    const port = await freePorts(2);
    proxies.push(stack.use(await FaultyProxy.start({ port, broker: port + 1 })));
    addresses.push(`${LOOPBACK}:${port}`);
    const direct = `PLAINTEXT://${nodes.addressOf(id)}`;
    const controller = `CONTROLLER://${nodes.addressOf(id, "CONTROLLER")}`;
    nodes.addConfig(id, [
      `listeners=${direct},${controller},PROXIED://${LOOPBACK}:${port + 1}`,
      `advertised.listeners=${direct},PROXIED://${LOOPBACK}:${port}`,
    ]);
  }
  await nodes.startAll();
  const brokers = { name: software.name, replicas, proxies, direct: nodes.addresses };
  return Object.assign(stack.move(), brokers, { addresses: addresses.join() });
}
