// The settings of TLS for one listener, and which of them keep a node from starting.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type NodeConfig, readNodeConfig } from "../node_config.ts";
import { readListenerTls, tlsWarnings } from "./tls.ts";

const test = suite("security/tls");

const SSL = {
  "node.id": "1",
  "process.roles": "broker,controller",
  "controller.quorum.voters": "1@127.0.0.1:9093",
  "listeners": "PLAINTEXT://:9092,CONTROLLER://:9093,OUTSIDE://:9094",
  "controller.listener.names": "CONTROLLER",
  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTSIDE:SSL",
  "inter.broker.listener.name": "PLAINTEXT",
  "ssl.keystore.location": "/node.p12",
  "ssl.keystore.password": "hunter2",
};

function read(more: Readonly<Record<string, string>>): NodeConfig {
  const properties = Object.entries({ ...SSL, ...more })
    .map(([key, value]) => `${key}=${value}`)
    .join("\n");
  return readNodeConfig({ properties, environment: {}, overrides: [] }).node;
}

function outside(more: Readonly<Record<string, string>> = {}) {
  const { config } = read(more);
  const keys = readListenerTls(config, { name: "OUTSIDE", securityProtocol: "SSL" });
  return keys?.settings(config);
}

test("a listener's own keys count before those of the node, and errors name them", () => {
  const own = "listener.name.outside.ssl.keystore";
  const keyStore = outside({ [`${own}.location`]: "/outside.jks" })?.keyStore;
  assert.is(keyStore?.location, "/outside.jks");
  assert.is(keyStore?.password, "hunter2");
  assert.is(keyStore?.keys.store, `${own}.location`);
  assert.is(keyStore?.keys.password, "ssl.keystore.password");
});

test("a listener without TLS has no such settings", () => {
  const { config } = read({});
  assert.is(readListenerTls(config, { name: "A", securityProtocol: "PLAINTEXT" }), undefined);
});

test("ssl.client.auth of the node does not count where clients authenticate with SASL", () => {
  const authOf = (key: string): string | undefined => {
    const { config } = read({ [key]: "required", "ssl.truststore.location": "/ca.pem" });
    const listener = { name: "OUTSIDE", securityProtocol: "SASL_SSL" };
    return readListenerTls(config, listener)?.settings(config).clientAuth;
  };
  assert.is(authOf("ssl.client.auth"), "none");
  assert.is(authOf("listener.name.outside.ssl.client.auth"), "required");
});

test("settings that do less than they seem to cause warnings", () => {
  const { config } = read({
    "ssl.truststore.location": "/ca.pem",
    "ssl.client.auth": "required",
    "ssl.enabled.protocols": "TLSv1.3,TLSv1.1",
  });
  assert.equal(tlsWarnings(config, [{ name: "OUTSIDE", protocol: "SASL_SSL" }]), [
    "ssl.client.auth has no effect on OUTSIDE, where clients authenticate with SASL; " +
      "set listener.name.outside.ssl.client.auth",
    "OUTSIDE does not enable TLSv1.1, which is insecure",
  ]);
  assert.equal(tlsWarnings(config, [{ name: "INSIDE", protocol: "PLAINTEXT" }]), []);
});

const REFUSED: readonly [more: Readonly<Record<string, string>>, message: RegExp][] = [
  [{ "ssl.keystore.location": "" }, /ssl\.keystore\.location.* OUTSIDE is SSL and has no cert/],
  [{ "ssl.keystore.key": "x" }, /file and an inline key are mutually exclusive/],
  [{ "ssl.truststore.location": "/a", "ssl.truststore.certificates": "x" }, /remove one/],
  [{ "ssl.keystore.type": "BCFKS" }, /ssl\.keystore\.type="BCFKS".*only JKS, PKCS12, PEM, JCEKS/],
  [{ "ssl.endpoint.identification.algorithm": "htps" }, /algorithm="htps".*expected https/],
  [{ "ssl.principal.mapping.rules": "default" }, /rules="default".*neither DEFAULT nor RULE/],
];

for (const [more, message] of REFUSED) {
  test(`a node does not start with ${Object.keys(more).join(" and ")}`, () => {
    assert.throws(
      () => read(more),
      (error: unknown) => error instanceof Fault && message.test(error.message),
    );
  });
}

test.run();
