// Which unknown keys stop the start of a node, and what the error suggests.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readNodeConfig } from "./node_config.ts";

const test = suite("configs/unknown_keys");

const PROPERTIES = [
  "node.id=1",
  "process.roles=broker,controller",
  "listeners=PLAINTEXT://:9092,CONTROLLER://:9093",
  "controller.listener.names=CONTROLLER",
  "controller.quorum.voters=1@localhost:9093",
].join("\n");

function read({ line = "", environment = {}, overrides = [] as string[] }) {
  return readNodeConfig({ properties: `${PROPERTIES}\n${line}`, environment, overrides });
}

function errorOf(sources: Parameters<typeof read>[0]): string {
  try {
    read(sources);
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

test("an unknown key of Odradek is an error in every source, and its value is not shown", () => {
  const expected = (origin: string) =>
    `Cannot use odradek.fsnyc (${origin}): unknown key; did you mean odradek.fsync?`;
  assert.is(errorOf({ line: "odradek.fsnyc=always" }), expected("server.properties line 6"));
  assert.is(errorOf({ overrides: ["odradek.fsnyc=always"] }), expected("--override"));
  assert.is(
    errorOf({ environment: { KAFKA_ODRADEK_FSNYC: "always" } }),
    expected("environment KAFKA_ODRADEK_FSNYC"),
  );
});

test("the error names the closest valid key", () => {
  const listener = "listener.name.plaintext.oauthbearer.";
  for (const [name, meant] of [
    ["odradec.fsync", "odradek.fsync"],
    ["Odradek.fsync", "odradek.fsync"],
    ["odradek.num.partitions", "num.partitions"],
    ["odradek.mirror.link", "odradek.mirror.links"],
    ["odradek.mirror.dr.bootstrap.server", "odradek.mirror.dr.bootstrap.servers"],
    ["odradek.mirror.dr.sasl.jas.config", "odradek.mirror.dr.sasl.jaas.config"],
    [`${listener}odradek.oauth.group.claim`, `${listener}odradek.oauth.groups.claim`],
  ]) {
    assert.match(errorOf({ line: `${name}=1` }), `did you mean ${meant}?`);
  }
});

test("a removed key is an error, and no unrelated key is suggested for it", () => {
  for (const name of [
    "odradek.log.cache.eviction.enable",
    "odradek.log.cache.eviction.bytes.per.second",
    "odradek.log.cleaner.wait.for.replicas",
    "odradek.dynamic.references.in.all.keys",
    "odradek.ssl.http.ignore.untrusted.certificates",
    "odradek.schema.registry.ignore.unsupported",
  ]) {
    assert.match(errorOf({ line: `${name}=false` }), /unknown key; remove it/, name);
  }
});

test("keys of plugins, listeners and config providers do not stop the start", () => {
  for (const line of [
    "my.plugin.setting=1",
    "listener.name.odradek.plugin.setting=1",
    "config.providers.odradek.param.allowed.paths=/run",
    "odradek.mirror.dr.ssl.truststore.location=/run/ca.pem",
    "listener.name.plaintext.oauthbearer.odradek.oauth.groups.claim=groups",
  ]) {
    assert.is(errorOf({ line }), "", line);
  }
});

test("the variables of a Kubernetes service named kafka-odradek are no keys", () => {
  const names = ["SERVICE_HOST", "SERVICE_PORT_CLIENTS", "PORT", "PORT_9092_TCP_ADDR", "0_PORT"];
  const environment = Object.fromEntries(names.map((name) => [`KAFKA_ODRADEK_${name}`, "1"]));
  assert.is(errorOf({ environment }), "");
});

test.run();
