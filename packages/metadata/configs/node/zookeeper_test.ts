// Configurations of brokers with ZooKeeper: whoever does what the message says has a node.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readNodeConfig } from "../node_config.ts";
import type { NodeConfigSources } from "../sources/node_sources.ts";

const test = suite("configs/node/zookeeper");

const NONE = { environment: {}, overrides: [] };

/** The compose file that is copied most. */
const CONFLUENT = {
  KAFKA_BROKER_ID: "1",
  KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181",
  KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9093",
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT",
  KAFKA_INTER_BROKER_LISTENER_NAME: "PLAINTEXT",
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1",
};

const WURSTMEISTER = {
  KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9092",
  KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://kafka:9092",
  KAFKA_ADVERTISED_HOST_NAME: "kafka",
  KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181",
  KAFKA_CREATE_TOPICS: "a:1:1",
};

const OLD_FILE = `broker.id=0
log.dirs=/tmp/kafka-logs
num.partitions=1
zookeeper.connect=localhost:2181
zookeeper.connection.timeout.ms=18000
`;

const TABLE: readonly (readonly [string, NodeConfigSources])[] = [
  ["a compose file of Confluent's", { ...NONE, environment: CONFLUENT }],
  ["a compose file without an id", { ...NONE, environment: WURSTMEISTER }],
  ["a properties file", { ...NONE, properties: OLD_FILE }],
  ["a variable alone", { ...NONE, environment: { KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181" } }],
];

function refusalOf(sources: NodeConfigSources): string {
  try {
    readNodeConfig(sources);
  } catch (error) {
    return (error as Error).message;
  }
  return "it was taken";
}

/** The configuration with what the message says. */
function changed(sources: NodeConfigSources, lines: readonly string[]): NodeConfigSources {
  const { properties, environment } = sources;
  if (properties !== undefined) {
    const rest = properties.replace("zookeeper.connect=localhost:2181\n", "");
    return { ...sources, properties: `${rest}${lines.join("\n")}\n` };
  }
  const { KAFKA_ZOOKEEPER_CONNECT: _, ...rest } = environment;
  const added = lines.map((line) => /^(\w+)=(.*)$/.exec(line)?.slice(1) ?? []);
  return { ...sources, environment: { ...rest, ...Object.fromEntries(added) } };
}

for (const [what, sources] of TABLE) {
  test(`${what} with ZooKeeper is told all that is to be changed`, () => {
    const [head = "", ...lines] = refusalOf(sources).split("\n  ");
    assert.match(head, /^Cannot start with zookeeper\.connect="\w+:2181" \(.*ZooKeeper mode/);
    const { node } = readNodeConfig(changed(sources, lines));
    assert.equal(node.roles, { broker: true, controller: true });
    assert.is(node.quorum.kind, "static");
  });
}

test("the lines for a compose file are written as its variables are", () => {
  const [, ...lines] = refusalOf({ ...NONE, environment: CONFLUENT }).split("\n  ");
  assert.equal(lines, [
    "KAFKA_PROCESS_ROLES=broker,controller",
    "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER",
    "KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094",
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT," +
      "CONTROLLER:PLAINTEXT",
  ]);
});

test("a node that has left ZooKeeper may keep the key", () => {
  const properties = `process.roles=broker,controller\nnode.id=1\nlisteners=CONTROLLER://:1,A://:2
listener.security.protocol.map=A:PLAINTEXT,CONTROLLER:PLAINTEXT\ninter.broker.listener.name=A
controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@a:1\nzookeeper.connect=a:2181\n`;
  assert.is(readNodeConfig({ ...NONE, properties }).node.nodeId, 1);
});

test.run();
