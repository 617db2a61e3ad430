// Three nodes as kafkajs' specs expect them: open, for TLS, and for TLS with passwords. They are
// ours, or Apache Kafka's, with the same settings.

import { pbkdf2Sync, randomBytes } from "node:crypto";
import { Admin, connect } from "@odradek/client";
import { startCluster } from "../harness/cluster.ts";
import type { Software } from "../harness/software.ts";
import { PLAIN_USERS, type Places, SCRAM_PASSWORDS, SCRAM_USER } from "./stand_ins/places.ts";

export interface Brokers extends AsyncDisposable {
  readonly places: Places;
}

/** Some specs place replicas on these ids. */
const SPEC_NODES = [{ id: 0 }, { id: 1 }, { id: 2 }];

const MODULES = "org.apache.kafka.common.security";
const users = Object.entries(PLAIN_USERS).map(([name, password]) => `user_${name}="${password}"`);
const login = (mechanism: string, module: string): string =>
  `listener.name.sasl_ssl.${mechanism}.sasl.jaas.config=${MODULES}.${module} required`;

const SHARED = [
  "num.partitions=2",
  "listener.name.sasl_ssl.connections.max.reauth.ms=0",
  "default.replication.factor=2",
  "min.insync.replicas=1",
  "offsets.topic.num.partitions=5",
  "transaction.state.log.num.partitions=5",
  "group.initial.rebalance.delay.ms=0",
  "allow.everyone.if.no.acl.found=true",
  "super.users=User:ANONYMOUS;User:test",
  `${login("plain", "plain.PlainLoginModule")} ${users.join(" ")};`,
];

export async function startSpecBrokers(software: Software): Promise<Brokers> {
  await using stack = new AsyncDisposableStack();
  const options = { nodes: SPEC_NODES, software, isSecure: true, config: SHARED };
  const nodes = stack.use(await startCluster(options));
  const on = (listener?: "SSL" | "SASL_SSL"): string[] =>
    nodes.ids.map((id) => nodes.addressOf(id, listener));
  const places = { plain: on(), tls: on("SSL"), sasl: on("SASL_SSL") };
  await createUser(places);
  return Object.assign(stack.move(), { places });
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
