// The brokers with which the client is tried: a node of ours, or Apache Kafka. Both also listen
// for TLS with passwords.

import { join } from "node:path";
import { connect } from "@odradek/client";
import { startKafka } from "../../compatibility/kafka_beside.ts";
import type { TestedBrokers } from "../../integration/client/tested_brokers.ts";
import {
  freePorts,
  removeFolder,
  startProcess,
  temporaryFolder,
} from "../../harness/processes.ts";
import { BY_SCRAM, createUser, secureListener } from "../security.ts";

export interface Broker extends TestedBrokers, AsyncDisposable {}

/** `settings`: more of the node's, `key=value` each. */
export async function startOwn(settings: readonly string[] = []): Promise<Broker> {
  const port = await freePorts(2);
  const dataDir = await temporaryFolder("runtimes");
  const joinsAtOnce = "group.initial.rebalance.delay.ms=0";
  const overrides = [...secureListener(BY_SCRAM, port), joinsAtOnce, ...settings];
  const node = await startProcess({ port, dataDir, overrides });
  const address = `127.0.0.1:${port + 1}`;
  const cluster = connect(address);
  await createUser(cluster);
  cluster.close();
  const { TLS_CA = "", SASL_USER = "", SASL_PASSWORD = "" } = BY_SCRAM.environment;
  const mechanisms = ["SCRAM-SHA-512"] as const;
  return {
    address,
    secure: {
      address: node.address,
      ca: TLS_CA,
      sasl: { mechanisms, username: SASL_USER, password: SASL_PASSWORD },
    },
    async [Symbol.asyncDispose]() {
      await node.stop();
      await removeFolder(dataDir);
    },
  };
}

/** From the port of the reference's open listener to that for TLS with passwords. */
const SASL_SSL_ABOVE = 40;

/** `peers`: the folder of the reference's scripts. */
export async function startReference(peers: string): Promise<Broker> {
  const settings = [
    "group.initial.rebalance.delay.ms=0",
    "offsets.topic.replication.factor=1",
    "transaction.state.log.replication.factor=1",
    "transaction.state.log.min.isr=1",
  ];
  const kafka = await startKafka(peers, { settings, isSecure: true });
  const [host, port] = kafka.address.split(":");
  return {
    address: kafka.address,
    secure: {
      address: `${host}:${Number(port) + SASL_SSL_ABOVE}`,
      ca: join(kafka.folder, "tls", "ca.pem"),
      sasl: {
        mechanisms: ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"],
        username: "admin",
        password: "adm",
      },
    },
    [Symbol.asyncDispose]: () => kafka[Symbol.asyncDispose](),
  };
}
