// Three nodes as kafkajs' specs expect them: open, for TLS, and for TLS with passwords. They are
// ours, or Apache Kafka's, with the same settings.

import { pbkdf2Sync, randomBytes } from "node:crypto";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, connect } from "@odradek/client";
import { startKafka } from "../compatibility/kafka_beside.ts";
import { ClusterNodes } from "../integration/cluster_nodes.ts";
import { freePorts, temporaryFolder } from "../harness/processes.ts";
import { PLAIN_USERS, type Places, SCRAM_PASSWORDS, SCRAM_USER } from "./stand_ins/places.ts";

export interface Brokers extends AsyncDisposable {
  readonly places: Places;
}

/** Ports above that of the open listener, as in the reference's script. */
const ABOVE = { controller: 10, tls: 30, sasl: 40 } as const;
/** Some specs place replicas on them. The reference's script counts from 1. */
const IDS = [0, 1, 2] as const;
const PORTS = ABOVE.sasl + IDS.length;

const MODULES = "org.apache.kafka.common.security";
const users = Object.entries(PLAIN_USERS).map(([name, password]) => `user_${name}="${password}"`);
const login = (mechanism: string, module: string): string =>
  `listener.name.sasl_ssl.${mechanism}.sasl.jaas.config=${MODULES}.${module} required`;

const SHARED = [
  "num.partitions=2",
  "default.replication.factor=2",
  "min.insync.replicas=1",
  "offsets.topic.num.partitions=5",
  "transaction.state.log.num.partitions=5",
  "group.initial.rebalance.delay.ms=0",
  "allow.everyone.if.no.acl.found=true",
  "super.users=User:ANONYMOUS;User:test",
  `${login("plain", "plain.PlainLoginModule")} ${users.join(" ")};`,
];

const tls = (name: string): string =>
  fileURLToPath(new URL(`../../packages/network/testdata/tls/${name}.pem`, import.meta.url));

/** What the reference's script sets by itself. */
const OWN = [
  "listener.security.protocol.map=" +
    "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL",
  "inter.broker.listener.name=PLAINTEXT",
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  `ssl.keystore.location=${tls("server")}`,
  "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
  `${login("scram-sha-256", "scram.ScramLoginModule")};`,
  `${login("scram-sha-512", "scram.ScramLoginModule")};`,
];

class SpecNodes extends ClusterNodes {
  static async start(first: number): Promise<SpecNodes> {
    const placeOf = (id: number) => ({
      port: first + id,
      controllerPort: first + ABOVE.controller + id,
    });
    const nodes = new SpecNodes({
      folder: await temporaryFolder("kafkajs"),
      places: new Map(IDS.map((id) => [id, placeOf(id)])),
      overrides: [...SHARED, ...OWN],
      overridesOf: (id) => [listenersOf(first + id)],
    });
    await nodes.restartAll();
    return nodes;
  }
}

function listenersOf(port: number): string {
  const at = Object.entries({
    PLAINTEXT: port,
    CONTROLLER: port + ABOVE.controller,
    SSL: port + ABOVE.tls,
    SASL_SSL: port + ABOVE.sasl,
  });
  return `listeners=${at.map(([name, port]) => `${name}://127.0.0.1:${port}`).join(",")}`;
}

export async function startOwn(): Promise<Brokers> {
  const first = await freePorts(PORTS);
  const nodes = await SpecNodes.start(first);
  return await withUsers({
    places: placesFrom(first),
    [Symbol.asyncDispose]: () => nodes[Symbol.asyncDispose](),
  });
}

/** `script`: the reference's, which starts Apache Kafka. */
export async function startReference(script: string): Promise<Brokers> {
  const kafka = await startKafka(dirname(script), { settings: SHARED, isSecure: true, nodes: 3 });
  return await withUsers({
    places: placesFrom(Number(kafka.address.split(":")[1])),
    [Symbol.asyncDispose]: () => kafka[Symbol.asyncDispose](),
  });
}

function placesFrom(first: number): Places {
  const from = (port: number): string[] => IDS.map((id) => `127.0.0.1:${port + id}`);
  return { plain: from(first), tls: from(first + ABOVE.tls), sasl: from(first + ABOVE.sasl) };
}

async function withUsers(brokers: Brokers): Promise<Brokers> {
  try {
    await createUser(brokers.places);
    return brokers;
  } catch (error) {
    await brokers[Symbol.asyncDispose]();
    throw error;
  }
}

const ITERATIONS = 4096;

/** Creates the user of the specs who logs in by SCRAM. */
export async function createUser({ plain }: Places): Promise<void> {
  const cluster = connect(plain.join(","));
  const admin = new Admin(cluster);
  try {
    for (const bits of [256, 512] as const) {
      const mechanism = `SCRAM-SHA-${bits}` as const;
      const salt = new Uint8Array(randomBytes(16));
      const password = SCRAM_PASSWORDS[mechanism];
      const salted = pbkdf2Sync(password, salt, ITERATIONS, bits / 8, `sha${bits}`);
      const saltedPassword = new Uint8Array(salted);
      const credential = { mechanism, iterations: ITERATIONS, salt, saltedPassword };
      // Brokers take one change of a user at a time.
      await admin.alterScramUser({ user: SCRAM_USER, set: [credential] });
    }
  } finally {
    cluster.close();
  }
}
