// A node that looks secured exposes nothing more than its listeners, or does not start.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type NodeConfig, readNodeConfig } from "../node_config.ts";
import { readRegistryListener } from "./http/registry.ts";

const test = suite("configs/node/exposure");

const ACLS = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const TOKEN = "odradek.metrics.token.file=/token";
const MUTUAL = "ssl.client.auth=required";

function read(protocol: string, host: string, ...overrides: string[]): NodeConfig {
  const properties = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
controller.listener.names=CONTROLLER
inter.broker.listener.name=IN
listeners=IN://${host}:9092,CONTROLLER://localhost:9093
advertised.listeners=IN://kafka-1:9092
listener.security.protocol.map=IN:${protocol},CONTROLLER:PLAINTEXT
ssl.keystore.location=/keystore
ssl.truststore.location=/truststore`;
  return readNodeConfig({ properties, environment: {}, overrides }).node;
}

test("metrics default to the hosts at which any client sees the same names", () => {
  const table: readonly (readonly [Parameters<typeof read>, string[]])[] = [
    [["PLAINTEXT", ""], [""]],
    [["SSL", "0.0.0.0"], [""]],
    [["PLAINTEXT", "127.0.0.1"], ["127.0.0.1"]],
    [
      ["PLAINTEXT", "10.0.0.7"],
      ["127.0.0.1", "10.0.0.7"],
    ],
    [["PLAINTEXT", "", ACLS], ["127.0.0.1"]],
    [["SASL_SSL", ""], ["127.0.0.1"]],
    [["SSL", "", MUTUAL], ["127.0.0.1"]],
    [["SASL_SSL", "", ACLS, TOKEN], [""]],
    [["SASL_SSL", "localhost", TOKEN], ["127.0.0.1"]],
    [["SASL_SSL", "", ACLS, "odradek.metrics.listener=:9404"], [""]],
  ];
  for (const [given, hosts] of table) {
    const { host, otherHosts = [] } = read(...given).metricsListener ?? {};
    assert.equal([host, ...otherHosts], hosts, given.join(" "));
  }
});

test("the registry is never more exposed than its security listener", () => {
  const registry = (protocol: string, host: string, ...more: string[]) =>
    readRegistryListener(read(protocol, host, "odradek.schema.registry.listener=:8081", ...more));
  assert.throws(() => registry("SASL_PLAINTEXT", ""), /passwords of listener IN without TLS/);
  assert.throws(() => registry("PLAINTEXT", "localhost"), /IN, which is on loopback/);
  assert.ok(registry("SASL_PLAINTEXT", "", "odradek.schema.registry.tls.file=/a.pem"));
  assert.ok(registry("SASL_PLAINTEXT", "", "odradek.schema.registry.listener=127.0.0.1:8081"));
  assert.ok(registry("PLAINTEXT", ""));
  assert.ok(registry("SSL", "localhost", MUTUAL));
});

test("a restriction that would not be enforced stops the start", () => {
  const closed = "allow.everyone.if.no.acl.found=false";
  const noTruststore = "ssl.truststore.location=";
  const table: readonly (readonly [string[], RegExp])[] = [
    [[MUTUAL, noTruststore], /any public CA would authenticate a client of listener IN/],
    [["listener.name.in.ssl.client.auth=requested", noTruststore], /any public CA/],
    [[closed], /there is no authorizer/],
    [[`listener.name.in.${ACLS}`], /there is no authorizer/],
    [[ACLS, closed.replace("false", "true"), `listener.name.in.${closed}`], /all listeners/],
    [[`listener.name.inn.${MUTUAL}`], /write listener\.name\.in\.ssl\.client\.auth/],
    [[`listener.name.IN.${MUTUAL}`], /IN accepts clients without a certificate/],
  ];
  for (const [settings, why] of table) assert.throws(() => read("SSL", "", ...settings), why);
  read("SSL", "", ACLS, closed, MUTUAL, `listener.name.other.${MUTUAL}`);
  read("SASL_SSL", "", MUTUAL, noTruststore);
});

test.run();
