// Client certificates and CRLs on the HTTP services of a node.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connect, type TLSSocket } from "node:tls";
import { requireTls } from "@odradek/http/server/connections";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { serviceTls } from "@odradek/node/http/access/tls";
import { configuredServices } from "@odradek/node/http/services";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TestCertificate } from "./pki.ts";

const test = suite("TLS of HTTP services");
const root = new TestCertificate("Root CA");
const [own, revoked] = [new TestCertificate("node", root), new TestCertificate("ann", root)];
const stranger = new TestCertificate("node", new TestCertificate("Other CA"));
const CONTENTS: Record<string, string> = {
  key: own.key + own.pem,
  ca: root.pem,
  crl: root.crl(revoked),
};
const files = {
  readWhole: async (path: string) => Buffer.from(CONTENTS[path] ?? ""),
  modifiedMs: () => 0,
};
const CRL = "odradek.ssl.crl.location=crl";

function consoleOf(...overrides: string[]) {
  const properties = [
    ...["node.id=1", "process.roles=broker", "controller.quorum.voters=2@localhost:9093"],
    ...["listeners=A://localhost:9092", "inter.broker.listener.name=A"],
    ...["controller.listener.names=C", "listener.security.protocol.map=A:SSL,C:PLAINTEXT"],
    ...["ssl.keystore.location=key", "ssl.truststore.location=ca", "ssl.client.auth=requested"],
    "odradek.console.listener=127.0.0.1:8080",
  ].join("\n");
  const { node } = readNodeConfig({ properties, environment: {}, overrides });
  const service = configuredServices(node).find(({ name }) => name === "console");
  assert.ok(service);
  return { node, ...service };
}

async function outcome({ key, pem }: TestCertificate, ...overrides: string[]): Promise<string> {
  const { node, listener } = consoleOf(CRL, ...overrides);
  const logger = pino({ enabled: false });
  const tls = await serviceTls({ node, listener, config: () => node.config, files, logger });
  assert.ok(tls);
  await using server = createServer(({ socket }, response) =>
    response.end((socket as TLSSocket).authorized ? "authenticated" : "anonymous"),
  );
  requireTls(server, tls, 30_000);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: "127.0.0.1", port, ca: root.pem, key, cert: pem });
  client.write("GET / HTTP/1.0\r\n\r\n");
  return await client.toArray().then(String, String).finally(tls.close);
}

test("an untrusted or revoked certificate is rejected, even if it is optional", async () => {
  assert.match(await outcome(stranger), "alert");
  assert.match(await outcome(own), "authenticated");
  assert.match(await outcome(revoked), "alert certificate revoked");
  assert.match(await outcome(stranger, "ssl.client.auth=required"), "alert");
});

test("with a CRL file, the console starts with the node and sees all its versions", () => {
  assert.is(consoleOf().start, "at first connection");
  assert.is(consoleOf(CRL).start, "with the node");
});

test.run();
