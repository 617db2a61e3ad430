// As whom a node reaches the others, and which configurations leave that open.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { KERBEROS_MODULE } from "./kerberos/login_module.ts";
import { readNodeConfig } from "../node_config.ts";
import { checkRoutes, routeToBrokers, routeToControllers } from "./node_routes.ts";

const test = suite("configs/node routes");

const MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const jaas = (user: string): string =>
  `${MODULE} username="${user}" password="x" user_${user}="x";`;
const BASE = {
  "process.roles": "broker,controller",
  "node.id": "1",
  "listeners": "IN://:9092,OUT://:9094,CONTROLLER://:9093",
  "listener.security.protocol.map": "IN:SASL_SSL,OUT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
  "inter.broker.listener.name": "IN",
  "controller.listener.names": "CONTROLLER",
  "controller.quorum.voters": "1@localhost:9093",
  "ssl.keystore.location": "/in.pem",
  "sasl.enabled.mechanisms": "PLAIN",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.mechanism.controller.protocol": "PLAIN",
  "listener.name.in.plain.sasl.jaas.config": jaas("inner"),
  "listener.name.controller.plain.sasl.jaas.config": jaas("raft"),
};

function nodeOf(more: Readonly<Record<string, string | undefined>> = {}) {
  const all = Object.entries({ ...BASE, ...more }).filter(([, text]) => text !== undefined);
  const overrides = all.map(([name, text]) => `${name}=${text}`);
  return readNodeConfig({ properties: "", environment: {}, overrides }).node;
}

test("a node is who the entry of each listener says", () => {
  const node = nodeOf();
  const user = { mechanism: "PLAIN", password: "x", isDelegationToken: false };
  const [brokers, controllers] = [routeToBrokers(node), routeToControllers(node)];
  assert.equal(brokers.sasl, { ...user, username: "inner" });
  assert.equal(controllers.sasl, { ...user, username: "raft" });
  assert.is(brokers.tls?.(node.config).keyStore?.location, "/in.pem");
  assert.is(controllers.tls, undefined);
});

test("a broker without a listener of controllers reaches theirs as its keys say", () => {
  const node = nodeOf({
    "process.roles": "broker",
    "listeners": "IN://:9092,OUT://:9094",
    "node.id": "2",
  });
  assert.is(routeToControllers(node).listener, "CONTROLLER");
  assert.is(routeToControllers(node).sasl?.mechanism, "PLAIN");
});

const kerberos = (options: string) => ({
  "listener.name.in.sasl.enabled.mechanisms": "GSSAPI",
  "sasl.mechanism.inter.broker.protocol": "GSSAPI",
  "listener.name.in.gssapi.sasl.jaas.config": `${KERBEROS_MODULE} required ${options};`,
});

const REFUSED: readonly [more: Readonly<Record<string, string | undefined>>, message: RegExp][] = [
  // The default is GSSAPI.
  [{ "sasl.mechanism.inter.broker.protocol": undefined }, /inter\.broker.*on IN .*it to PLAIN$/],
  [{ "sasl.enabled.mechanisms": "GSSAPI" }, /inter\.broker.*on IN .*it to GSSAPI$/],
  [kerberos(""), /set sasl\.kerberos\.service\.name/],
  [{ ...kerberos("serviceName=a"), "sasl.kerberos.service.name": "b" }, /serviceName differs/],
  [kerberos("serviceName=a"), /has no keyTab.*or useTicketCache=true/],
  [{ "sasl.mechanism.controller.protocol": "SCRAM-SHA-256" }, /controller.*CONTROLLER .* PLAIN$/],
  [{ "listener.name.in.plain.sasl.jaas.config": `${MODULE} user_a="a";` }, /has no username/],
  [{ "listener.name.controller.plain.sasl.jaas.config": undefined }, /no JAAS entry/],
];

for (const [more, message] of REFUSED) {
  test(`a node does not start with ${JSON.stringify(more)}`, () => {
    assert.throws(
      () => checkRoutes(nodeOf(more)),
      (error: Error) => message.test(error.message),
    );
  });
}

test.run();
