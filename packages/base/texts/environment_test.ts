// Variables to keys, and which of them are a configuration.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { isConfiguration, javaOptionsIn, keyOf, keysIn } from "./environment.ts";

const test = suite("texts/environment");

const NAMES: readonly (readonly [string, string])[] = [
  ["KAFKA_NODE_ID", "node.id"],
  ["KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "offsets.topic.replication.factor"],
  ["KAFKA_LISTENER_NAME_SASL___SSL_SSL_CLIENT_AUTH", "listener.name.sasl-ssl.ssl.client.auth"],
  ["KAFKA_LISTENER_NAME_SASL__SSL_SSL_CLIENT_AUTH", "listener.name.sasl_ssl.ssl.client.auth"],
  ["KAFKA_CFG_PROCESS_ROLES", "process.roles"],
  ["KAFKA_ODRADEK_REACTORS", "odradek.reactors"],
];

for (const [variable, key] of NAMES) {
  test(`keyOf makes ${key} of ${variable}`, () => {
    assert.is(keyOf(variable), key);
  });
}

const textsIn = (environment: Record<string, string>): Record<string, string> =>
  Object.fromEntries(keysIn(environment).map(({ name, text }) => [name, text]));

test("keysIn takes keys in order and leaves everything else", () => {
  const found = keysIn({ PATH: "/bin", KAFKA_PROCESS_ROLES: "broker", KAFKA_NODE_ID: "3" });
  assert.equal(found, [
    { variable: "KAFKA_NODE_ID", name: "node.id", text: "3" },
    { variable: "KAFKA_PROCESS_ROLES", name: "process.roles", text: "broker" },
  ]);
});

test("keysIn passes over what others mean by KAFKA_", () => {
  const others = {
    KAFKA_: "",
    KAFKA_HOME: "/opt/kafka",
    KAFKA_VERSION: "4.4.0",
    KAFKA_ENABLE_KRAFT: "yes",
    KAFKA_HEAP_OPTS: "-Xmx1g",
    KAFKA_JMX_PORT: "9999",
    KAFKA_JMX_EXPORTER_ENABLED: "false",
    KAFKA_CLUSTER_NAME: "my-cluster",
    KAFKA_LOG4J_ROOT_LOGLEVEL: "WARN",
    // Kubernetes sets these for services that are called kafka and kafka-ui.
    KAFKA_SERVICE_HOST: "10.0.0.1",
    KAFKA_SERVICE_PORT_CLIENTS: "9092",
    KAFKA_PORT: "tcp://10.0.0.1:9092",
    KAFKA_PORT_9092_TCP_ADDR: "10.0.0.1",
    KAFKA_UI_SERVICE_HOST: "10.0.0.2",
    KAFKA_UI_PORT_80_TCP: "tcp://10.0.0.2:80",
  };
  assert.equal(keysIn(others), []);
  assert.equal(javaOptionsIn(others), ["KAFKA_HEAP_OPTS", "KAFKA_JMX_PORT"]);
});

test("javaOptionsIn leaves out what Strimzi sets without being asked", () => {
  const unasked = { KAFKA_HEAP_OPTS: "-Xms128M", KAFKA_JMX_EXPORTER_ENABLED: "false" };
  assert.equal(javaOptionsIn(unasked), []);
  assert.equal(javaOptionsIn({ KAFKA_HEAP_OPTS: "-Xms1g -Xmx1g" }), ["KAFKA_HEAP_OPTS"]);
});

test("keysIn prefers KAFKA_X to KAFKA_CFG_X", () => {
  const both = ["KAFKA_CFG_NODE_ID", "KAFKA_NODE_ID"];
  for (const order of [both, both.toReversed()]) {
    const found = textsIn(Object.fromEntries(order.map((name) => [name, name])));
    assert.equal(found, { "node.id": "KAFKA_NODE_ID" });
  }
});

test("keysIn knows the cluster's id by the names that images have for it", () => {
  const [own, bitnami] = [{ CLUSTER_ID: "a" }, { KAFKA_KRAFT_CLUSTER_ID: "b" }];
  assert.equal(textsIn(own), { "cluster.id": "a" });
  assert.equal(textsIn(bitnami), { "cluster.id": "b" });
  assert.equal(textsIn({ ...own, ...bitnami, KAFKA_CLUSTER_ID: "c" }), { "cluster.id": "a" });
  assert.equal(textsIn({ ...bitnami, CLUSTER_ID: "" }), { "cluster.id": "b" });
});

test("keysIn finds the TLS files of the container image among its secrets", () => {
  assert.equal(textsIn({ KAFKA_SSL_KEYSTORE_FILENAME: "node.p12" }), {
    "ssl.keystore.location": "/etc/kafka/secrets/node.p12",
  });
});

test("isConfiguration wants to be told who the node is", () => {
  const told = [{ KAFKA_NODE_ID: "1" }, { KAFKA_CFG_PROCESS_ROLES: "broker" }];
  for (const environment of told) assert.ok(isConfiguration(keysIn(environment)));
  const rest = { KAFKA_LOG_DIRS: "/data", KAFKA_BROKERS: "a:9092", CLUSTER_ID: "x" };
  assert.not.ok(isConfiguration(keysIn(rest)));
});

test("keysIn chooses between a store's file name and location as apache/kafka does", () => {
  const name = { KAFKA_SSL_TRUSTSTORE_FILENAME: "a" };
  const location = { KAFKA_SSL_TRUSTSTORE_LOCATION: "/b" };
  for (const [listener, auth, expected] of [
    ["SSL://a:1", "required", "/etc/kafka/secrets/a"],
    ["SSL://a:1", "none", "/b"],
    ["CLIENT://a:1", "required", "/b"],
  ] as const) {
    const others = { KAFKA_ADVERTISED_LISTENERS: listener, KAFKA_SSL_CLIENT_AUTH: auth };
    for (const both of [{ ...name, ...location }, { ...location, ...name }]) {
      assert.is(textsIn({ ...others, ...both })["ssl.truststore.location"], expected);
    }
  }
});

test.run();
