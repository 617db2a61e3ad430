// References in a node's configuration.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { describeBroker } from "../describe.ts";
import { readNodeConfig } from "../node_config.ts";
import { type NodeConfigSources, withReferenced } from "./node_sources.ts";

const test = suite("configs/sources/references");

const CLASSES = "org.apache.kafka.common.config.provider";
const PROVIDERS = [
  "config.providers=env,file",
  `config.providers.env.class=${CLASSES}.EnvVarConfigProvider`,
  `config.providers.file.class=${CLASSES}.FileConfigProvider`,
];
const SECRET = "hunter2";

function read(lines: readonly string[], draft: Partial<NodeConfigSources> = {}) {
  const sources = {
    properties: ["node.id=1", "process.roles=broker", ...QUORUM, ...PROVIDERS, ...lines].join("\n"),
    environment: { NAME: "a rack", SECRET, ODD: "${env:NAME}" },
    overrides: [],
    ...draft,
  };
  const { environment } = sources;
  const nowhere = () => ({ problem: "there is no such file" });
  return readNodeConfig(withReferenced(sources, { environment, read: nowhere }));
}

const QUORUM = [
  "controller.listener.names=CONTROLLER",
  "controller.quorum.bootstrap.servers=127.0.0.1:9093",
];

function refusal(...given: Parameters<typeof read>): string {
  try {
    read(...given);
  } catch (error) {
    assert.instance(error, Fault);
    return (error as Fault).message;
  }
  return "it was taken";
}

test("readNodeConfig puts in what references stand for, once", () => {
  const { node, warnings } = read([
    "broker.rack=in ${env:NAME}, ${env:ODD}",
    "listeners=PLAINTEXT://127.0.0.1:9092",
  ]);
  assert.is(node.rack, "in a rack, ${env:NAME}");
  assert.equal(warnings, []);
});

test("readNodeConfig takes references from the environment and the command line", () => {
  const environment = { KAFKA_BROKER_RACK: "${env:NAME}", NAME: "a" };
  assert.is(read([], { environment }).node.rack, "a");
  assert.is(read([], { overrides: ["broker.rack=${env:NAME}"] }).node.rack, "a rack");
});

test("readNodeConfig refuses a reference that leads to nothing", () => {
  const cases = [
    ["broker.rack=${env:NONE}", "${env:NONE}: there is no such variable"],
    ["broker.rack=${file:/a:b}", "${file:/a:b}: there is no such file"],
    [
      "broker.rack=${other:x}",
      "${other:x}: config.providers does not name other; add it, with " + "its class",
    ],
  ] as const;
  for (const [line, why] of cases) {
    assert.is(refusal([line]), `Cannot use broker.rack (server.properties line 8): ${why}`);
  }
});

test("readNodeConfig does not look up what has no effect", () => {
  const line = "broker.rack=${env:NONE}";
  assert.is(read([line], { overrides: ["broker.rack=b"] }).node.rack, "b");
  read(["confluent.license=${env:NONE}"]);
});

test("readNodeConfig never shows what a reference stands for", () => {
  const message = refusal(["num.partitions=${env:SECRET}"]);
  assert.match(message, 'Cannot use num.partitions="${env:SECRET}" (server.properties line 8)');
  assert.match(refusal(["listeners=${env:SECRET}"]), '"${env:SECRET}"');
  const { node } = read(["ssl.key.password=${env:SECRET}", "an.unknown.key=${env:SECRET}"]);
  assert.is(node.config.value("ssl.key.password"), SECRET);
  assert.not.match(JSON.stringify(describeBroker(node.config)), SECRET);
});

test("readNodeConfig reads passwords from the files that the container image names", () => {
  const environment = { KAFKA_SSL_KEY_CREDENTIALS: "creds" };
  const properties = ["node.id=1", "process.roles=broker", ...QUORUM].join("\n");
  const asked: unknown[] = [];
  const read = (path: string, allowed: readonly string[]) => {
    asked.push([path, allowed]);
    return { bytes: new TextEncoder().encode("changeit\n") };
  };
  const sources = withReferenced({ environment, properties, overrides: [] }, { environment, read });
  assert.equal(asked, [["/etc/kafka/secrets/creds", ["/etc/kafka/secrets"]]]);
  assert.is(readNodeConfig(sources).node.config.value("ssl.key.password"), "changeit");
});

test("readNodeConfig serves no other key from the folder of those files", () => {
  const reference = "${credentials:/etc/kafka/secrets:users}";
  const environment = { KAFKA_SSL_KEY_CREDENTIALS: "users" };
  const read = () => ({ bytes: new TextEncoder().encode(SECRET) });
  for (const name of ["broker.rack", "ssl.keystore.password"]) {
    const sources = { environment, overrides: [`${name}=${reference}`] };
    assert.throws(
      () => withReferenced(sources, { environment, read }),
      /config.providers does not name credentials/,
    );
  }
});

test.run();
