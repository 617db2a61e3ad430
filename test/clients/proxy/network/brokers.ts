// The brokers, each behind a proxy: clients know them by the proxies' addresses, and they know each
// other by their own.

import { dirname } from "node:path";
import { startKafka } from "../../../compatibility/kafka_beside.ts";
import { freePorts } from "../../../harness/processes.ts";
import { NODES, ThreeNodes } from "../../../integration/three_nodes.ts";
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

const CONTROLLER_PORT = 10;

/** The protocols of a broker that has a listener behind a proxy. */
const SETTINGS = [
  "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PROXIED:PLAINTEXT",
  "inter.broker.listener.name=PLAINTEXT",
  "group.initial.rebalance.delay.ms=0",
];

function listenersOf(port: number, proxied: FaultyPorts): string[] {
  const own = `PLAINTEXT://127.0.0.1:${port}`;
  const controller = `CONTROLLER://127.0.0.1:${port + CONTROLLER_PORT}`;
  return [
    `listeners=${own},${controller},PROXIED://127.0.0.1:${proxied.broker}`,
    `advertised.listeners=${own},PROXIED://127.0.0.1:${proxied.port}`,
  ];
}

interface FaultyPorts {
  readonly port: number;
  readonly broker: number;
}

const addressesOf = (ports: readonly number[]): string =>
  ports.map((port) => `127.0.0.1:${port}`).join(",");

/** Three nodes of ours. */
export async function startOwn(): Promise<ProxiedBrokers> {
  const first = await freePorts(3 * NODES.length);
  const ports = NODES.map((_, i) => first + i);
  const proxied = ports.map((port) => ({
    port: port + NODES.length,
    broker: port + 2 * NODES.length,
  }));
  const proxies = await Promise.all(proxied.map((one) => FaultyProxy.start(one)));
  const nodes = await ThreeNodes.start({
    placeOf: (id) => {
      const port = ports[id - 1] as number;
      return { port, controllerPort: port + CONTROLLER_PORT };
    },
    overrides: ["default.replication.factor=3", "min.insync.replicas=2", ...SETTINGS],
    overridesOf: (id) => listenersOf(ports[id - 1] as number, proxied[id - 1] as FaultyPorts),
  });
  return {
    name: "three nodes",
    replicas: NODES.length,
    proxies,
    addresses: addressesOf(proxied.map(({ port }) => port)),
    direct: addressesOf(ports),
    async [Symbol.asyncDispose]() {
      for (const proxy of proxies) await proxy[Symbol.asyncDispose]();
      await nodes[Symbol.asyncDispose]();
    },
  };
}

/** One node of Apache Kafka. `script`: the reference's, which starts it. */
export async function startReference(script: string): Promise<ProxiedBrokers> {
  const port = await freePorts(3);
  const proxied = { port: port + 1, broker: port + 2 };
  const proxy = await FaultyProxy.start(proxied);
  const settings = [...SETTINGS, ...listenersOf(port, proxied)];
  const kafka = await startKafka(dirname(script), { port, settings });
  return {
    name: "Apache Kafka",
    replicas: 1,
    proxies: [proxy],
    addresses: addressesOf([proxied.port]),
    direct: kafka.address,
    async [Symbol.asyncDispose]() {
      await proxy[Symbol.asyncDispose]();
      await kafka[Symbol.asyncDispose]();
    },
  };
}
