// Three nodes that reach each other by TLS with certificates, and three that log in to each other:
// they replicate, survive a killed node, and let no other node in among them.
// Runs in test:full.

import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { Admin, type ClusterSettings, connect, Consumer, Producer } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";

const test = suite("nodes among themselves");

const file = (name: string): string =>
  fileURLToPath(new URL(`../../packages/network/testdata/tls/${name}`, import.meta.url));
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const NODES = `${PLAIN} username="node" password="n" user_node="n" user_alice="al";`;

/** Each node's listeners have this protocol, for clients and for nodes alike. */
async function start(protocol: string, settings: readonly string[]): Promise<TestCluster> {
  const map = `listener.security.protocol.map=PLAINTEXT:${protocol},CONTROLLER:${protocol}`;
  const shared = [map, "inter.broker.listener.name=PLAINTEXT", "offsets.topic.num.partitions=1"];
  return await startCluster({ config: [...shared, ...settings] });
}

const ca = await readFile(file("ca.pem"), "utf8");

for (const { what, protocol, settings, client, stranger } of [
  {
    what: "by TLS with certificates",
    protocol: "SSL",
    settings: [
      `ssl.keystore.location=${file("server.pem")}`,
      `ssl.truststore.location=${file("ca.pem")}`,
      "ssl.client.auth=required",
    ],
    client: { tls: { ca, cert: await readFile(file("client.pem"), "utf8") } },
    stranger: { tls: { ca } },
  },
  {
    what: "after a login",
    protocol: "SASL_PLAINTEXT",
    settings: [
      "sasl.enabled.mechanisms=PLAIN",
      "sasl.mechanism.inter.broker.protocol=PLAIN",
      "sasl.mechanism.controller.protocol=PLAIN",
      `listener.name.plaintext.plain.sasl.jaas.config=${NODES}`,
      `listener.name.controller.plain.sasl.jaas.config=${NODES}`,
      // Nodes log in again while they replicate.
      "connections.max.reauth.ms=3000",
    ],
    client: { sasl: { mechanism: "PLAIN", username: "alice", password: "al" } },
    stranger: { sasl: { mechanism: "PLAIN", username: "node", password: "guess" } },
  },
] satisfies readonly {
  what: string;
  protocol: string;
  settings: readonly string[];
  client: ClusterSettings;
  stranger: ClusterSettings;
}[]) {
  test(`three nodes replicate ${what}, and survive a killed one`, async () => {
    await using nodes = await start(protocol, settings);
    await using cluster = connect(nodes.addresses, client);
    await new Admin(cluster).createTopics([{ name: "t", partitions: 3, replicationFactor: 3 }]);
    const producer = new Producer(cluster);
    const send = (from: number): Promise<unknown> =>
      Promise.all(
        Array.from({ length: 30 }, (_, i) =>
          producer.send({ topic: "t", partition: i % 3, value: `${from + i}` }),
        ),
      );
    await send(0);
    await nodes.kill(1);
    await send(30);
    await producer.close();
    const read: number[] = [];
    for await (const { value } of new Consumer(cluster).consume({
      topic: "t",
      offset: "earliest",
    })) {
      read.push(Number(new TextDecoder().decode(value ?? undefined)));
      if (read.length === 60) break;
    }
    assert.equal(
      read.toSorted((a, b) => a - b),
      Array.from({ length: 60 }, (_, i) => i),
    );
    await using other = connect(nodes.addresses, stranger);
    const refused = await new Admin(other).listTopics().then(
      () => "let in",
      () => "refused",
    );
    assert.is(refused, "refused");
  });
}

test.run();
