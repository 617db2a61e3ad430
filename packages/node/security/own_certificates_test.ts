// Certificates with which a node does not start, each told with the key to change.

import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { Fault } from "@odradek/base";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkOwnCertificates } from "./own_certificates.ts";

const test = suite("own certificates");

const STORES = fileURLToPath(new URL("../../network/testdata/tls/", import.meta.url));
const files = {
  readWhole: async (path: string) => {
    return path.includes("nothing") ? undefined : await readFile(path);
  },
};

async function check(more: Readonly<Record<string, string>>, interBroker = "INSIDE") {
  const settings = {
    "node.id": "1",
    "process.roles": "broker,controller",
    "controller.quorum.voters": "1@127.0.0.1:9093",
    "listeners": "INSIDE://:9092,CONTROLLER://:9093,OUTSIDE://:9094",
    "controller.listener.names": "CONTROLLER",
    "listener.security.protocol.map": "INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTSIDE:SSL",
    "inter.broker.listener.name": "INSIDE",
    "ssl.keystore.location": `${STORES}server.p12`,
    "ssl.keystore.password": "changeit",
    "ssl.truststore.location": `${STORES}trust.p12`,
    "ssl.truststore.password": "changeit",
    ...more,
  };
  const properties = Object.entries(settings)
    .map(([key, value]) => `${key}=${value}`)
    .join("\n");
  const { node } = readNodeConfig({ properties, environment: {}, overrides: [] });
  await checkOwnCertificates({ ...node, interBrokerListener: interBroker }, files, Date.now());
}

test("a certificate that the node itself trusts may serve between nodes", async () => {
  await check({}, "OUTSIDE");
});

test("a server-only certificate may serve between nodes without client auth", async () => {
  const stores = {
    "ssl.keystore.location": `${STORES}rotation/server_only.pem`,
    "ssl.truststore.location": `${STORES}rotation/old_ca.pem`,
  };
  await check(stores, "OUTSIDE");
});

test("a keystore may use RC2, and its type may be any format that is read", async () => {
  await check({ "ssl.keystore.location": `${STORES}server_rc2.p12`, "ssl.keystore.type": "JCEKS" });
});

test("a truststore may hold a private key whose password is not given", async () => {
  await check({ "ssl.truststore.location": `${STORES}server_encrypted.pem` });
});

const REFUSED: readonly [more: Readonly<Record<string, string>>, message: RegExp][] = [
  [{ "ssl.keystore.password": "wrong" }, /ssl\.keystore\.password for .*server\.p12": it does not/],
  [{ "ssl.keystore.location": `${STORES}trust.p12` }, /ssl\.keystore\.location=.*no private key/],
  [{ "ssl.keystore.location": "/nothing" }, /ssl\.keystore\.location="\/nothing": there is no/],
  [{ "ssl.truststore.password": "wrong" }, /ssl\.truststore\.password for ssl\.truststore\.loc/],
  [{ "ssl.enabled.protocols": "TLSv1.1" }, /ssl\.enabled\.protocols: .* neither TLSv1\.2 nor/],
  [{ "ssl.cipher.suites": "TLS_NOTHING" }, /ssl\.cipher\.suites: none of TLS_NOTHING is/],
  [{ "ssl.truststore.location": `${STORES}stranger.pem` }, /does not trust its own certificate/],
];

for (const [more, message] of REFUSED) {
  test(`a node does not start with ${JSON.stringify(more).replaceAll(STORES, "")}`, async () => {
    const error = await check(more, "OUTSIDE").then(
      () => undefined,
      (one: unknown) => one,
    );
    assert.instance(error, Fault);
    assert.match((error as Fault).message, message);
  });
}

test("a key needs its own certificate", async () => {
  const read = async (name: string): Promise<string> =>
    (await readFile(`${STORES}${name}`, "utf8")).replaceAll("\n", " ");
  const [own, other] = await Promise.all([read("server.pem"), read("client.pem")]);
  const more = {
    "ssl.keystore.location": "",
    "ssl.keystore.key": own.slice(0, own.indexOf("-----BEGIN CERT")),
    "ssl.keystore.certificate.chain": other.slice(other.indexOf("-----BEGIN CERT")),
  };
  const error = await check(more).then(
    () => undefined,
    (one: unknown) => one,
  );
  assert.match((error as Fault).message, /ssl\.keystore\.key: the private key does not match the/);
});

test.run();
