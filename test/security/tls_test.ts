// A whole node with key stores of every format that users of Kafka have, and with new certificates
// while it runs.
// Runs in test:full.

import { existsSync, readFileSync } from "node:fs";
import { copyFile, readFile } from "node:fs/promises";
import { join, relative } from "node:path";
import tls from "node:tls";
import { fileURLToPath } from "node:url";
import { systemClock } from "@odradek/base";
import { Admin, type Cluster, connect } from "@odradek/client";
import { until } from "@odradek/log/testing/temporary";
import { Peer, tcpTransport } from "@odradek/network";
import { loadMaterial, tlsConnecting } from "@odradek/network/security/tls/mod";
import { errorName } from "@odradek/protocol/errors";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";

const STORES = fileURLToPath(new URL("../../packages/network/testdata/tls/", import.meta.url));

/** A listener for each format: its name, and its keys after `listener.name.<name>.ssl.`. */
const FORMATS: readonly [listener: string, keys: Readonly<Record<string, string>>][] = [
  ["PEMFILE", { "keystore.type": "PEM", "keystore.location": join(STORES, "server.pem") }],
  ["PKCS", { "keystore.type": "PKCS12", "keystore.location": join(STORES, "server.p12") }],
  // keytool writes PKCS12 into files that users call .jks, with the type that is the default.
  ["NAMEDJKS", { "keystore.location": join(STORES, "server_keytool.p12") }],
  ["JKS", { "keystore.location": join(STORES, "server.jks") }],
];

interface House {
  folder: string;
  ports: ReadonlyMap<string, number>;
  node: NodeProcess;
  cluster: Cluster;
  admin: Admin;
}

const test = suite<House>("a node with TLS");

test.before(async (house) => {
  house.folder = await temporaryFolder("tls");
  await renew(house, "server.pem");
  const [key, chain] = await Promise.all(["PRIVATE KEY", "CERTIFICATE"].map(pemLine));
  const text = { "keystore.type": "PEM", "keystore.key": key, "keystore.certificate.chain": chain };
  const renewed = { "keystore.type": "PEM", "keystore.location": join(house.folder, "node.pem") };
  const formats = [...FORMATS, ["PEMTEXT", text] as const, ["RENEWED", renewed] as const];
  const first = await freePorts(formats.length + 2);
  house.ports = new Map(formats.map(([name], i) => [name, first + 2 + i]));
  const others = [...house.ports].map(([name, port]) => `${name}://127.0.0.1:${port}`);
  const protocols = formats.map(([name]) => `${name}:SSL`);
  house.node = await startProcess({
    port: first,
    dataDir: join(house.folder, "data"),
    overrides: [
      "node.id=1",
      `odradek.audit.log.dir=${join(house.folder, "audit")}`,
      "process.roles=broker,controller",
      `controller.quorum.voters=1@127.0.0.1:${first + 1}`,
      "controller.listener.names=CONTROLLER",
      "inter.broker.listener.name=PLAINTEXT",
      `listeners=${[
        `PLAINTEXT://127.0.0.1:${first}`,
        `CONTROLLER://127.0.0.1:${first + 1}`,
        ...others,
      ]}`,
      `listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,${protocols}`,
      "ssl.keystore.password=changeit",
      `ssl.truststore.location=${join(STORES, "ca.pem")}`,
      "listener.name.jks.ssl.client.auth=requested",
      "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users=User:ANONYMOUS",
      ...formats.flatMap(([name, keys]) =>
        Object.entries(keys).map(
          ([one, value]) => `listener.name.${name.toLowerCase()}.ssl.${one}=${value}`,
        ),
      ),
    ],
  });
  house.cluster = await connect([house.node.address]);
  house.admin = new Admin(house.cluster);
});

test.after(async ({ folder, node, cluster }) => {
  cluster?.close();
  await node?.stop();
  await removeFolder(folder);
});

test("every format serves", async ({ ports }) => {
  for (const port of ports.values()) assert.is(await subjectOn(port), "server");
});

test("the next client sees the certificate that has replaced the old one", async (house) => {
  const port = house.ports.get("RENEWED") ?? 0;
  const serial = await serialOn(port);
  await renew(house, "server_next.pem");
  assert.is.not(await serialOn(port), serial);
});

test("a broker takes another store, unless its certificate has another name", async (house) => {
  const { admin, ports } = house;
  const port = ports.get("RENEWED") ?? 0;
  const key = "listener.name.renewed.ssl.keystore.location";
  const alter = async (name: string): Promise<string> => {
    const set = { [key]: join(STORES, name) };
    const outcomes = await admin.alterConfigs([{ type: "broker", name: "1", set }]);
    const [outcome] = outcomes.values();
    return outcome === true ? "done" : (outcome?.message ?? "");
  };
  const serial = await serialOn(port);
  assert.match(await alter("server_renamed.pem"), /for CN=other,O=Odradek, the old one for CN=se/);
  assert.match(await alter("nothing.pem"), /location="[^"]+nothing\.pem": there is no such file/);
  // It never ends.
  const device = relative(STORES, "/dev/zero");
  assert.match(await alter(device), /it is not a regular file; set it to a keystore/);
  assert.is(await serialOn(port), serial);
  assert.is(await alter("server.pem"), "done");
  assert.is.not(await serialOn(port), serial);
});

test("the log and the audit file name a client by its certificate", async (house) => {
  const { ports, node, folder } = house;
  const files = { readWhole: (path: string) => readFile(path) };
  const storeKeys = { store: "", password: "", keyPassword: "" };
  const material = await loadMaterial(
    {
      keyStore: { location: join(STORES, "alice.pem"), keys: storeKeys },
      trustStore: { location: join(STORES, "ca.pem"), keys: storeKeys },
      protocols: ["TLSv1.3"],
      ciphers: [],
      clientAuth: "none",
    },
    files,
  );
  const connecting = tlsConnecting(tcpTransport(), () => ({ ...material, checksHost: true }));
  const socket = await connecting.connect({ host: "127.0.0.1", port: ports.get("JKS") ?? 0 });
  const peer = new Peer(socket, { clock: systemClock, clientId: null });
  const request = { version: 3, body: { topics: null } };
  const { errorCode = 0 } = await peer.ask(DescribeLogDirs, request, { timeoutMs: 10_000 });
  peer.close();
  assert.is(errorName(errorCode), "CLUSTER_AUTHORIZATION_FAILED");
  // The answer may be here before the line is.
  const line = "Principal = User:DC=example,UID=u1,1.2.840.113549.1.9.1=#1605";
  await until(() => node.output().includes(line), `"${line}" in the log`);
  const path = join(folder, "audit", "audit-1-000000000001.jsonl");
  const event = /"Authenticate","principal":"User:DC=example,.*"success".*"JKS","mechanism":"SSL"/;
  await until(() => existsSync(path) && event.test(readFileSync(path, "utf8")), "the audit event");
});

async function renew({ folder }: House, name: string): Promise<void> {
  await copyFile(join(STORES, name), join(folder, "node.pem"));
}

/** A part of a PEM file as one line. */
async function pemLine(label: string): Promise<string> {
  const text = await readFile(join(STORES, "server.pem"), "utf8");
  const block = new RegExp(`-----BEGIN ${label}-----[^-]+-----END ${label}-----`).exec(text);
  return (block?.[0] ?? "").replaceAll("\n", " ");
}

async function certificateOn(port: number): Promise<tls.PeerCertificate> {
  const ca = await readFile(join(STORES, "ca.pem"));
  const socket = tls.connect({ host: "127.0.0.1", port, ca });
  try {
    return await new Promise((resolve, reject) => {
      socket.once("secureConnect", () => resolve(socket.getPeerCertificate()));
      socket.once("error", reject);
    });
  } finally {
    socket.destroy();
  }
}

async function subjectOn(port: number): Promise<string> {
  return String((await certificateOn(port)).subject.CN);
}

async function serialOn(port: number): Promise<string> {
  return (await certificateOn(port)).serialNumber;
}

test.run();
