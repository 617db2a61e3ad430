// A real node restarts after the secrets that its dynamic configs refer to have disappeared.
// Runs in test:full.

import { appendFile, copyFile, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { fileURLToPath } from "node:url";
import { Admin, connect } from "@odradek/client";
import { CONFIG_RESOURCE } from "@odradek/metadata";
import { readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { encodeMetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const test = suite("stored references");

const STORES = fileURLToPath(
  new URL("../../packages/network/testdata/tls/rotation", import.meta.url),
);
const TRUSTSTORE = "listener.name.tls.ssl.truststore.certificates";
const JAAS = "listener.name.sasl.plain.sasl.jaas.config";
const KEYSTORE_PASSWORD = "changeit";
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";

function start(folder: string, port: number, ...overrides: string[]): Promise<NodeProcess> {
  const at = (offset: number): string => `127.0.0.1:${port + offset}`;
  return startProcess({
    port,
    dataDir: join(folder, "data"),
    overrides: [
      "node.id=1",
      "process.roles=broker,controller",
      `controller.quorum.voters=1@${at(1)}`,
      "controller.listener.names=CONTROLLER",
      `listeners=PLAINTEXT://${at(0)},CONTROLLER://${at(1)},TLS://${at(2)},SASL://${at(3)}`,
      "listener.security.protocol.map=" +
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TLS:SSL,SASL:SASL_PLAINTEXT",
      `odradek.metrics.listener=${at(4)}`,
      "config.providers=dir",
      "config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider",
      `ssl.keystore.location=${STORES}/old.pem`,
      `ssl.truststore.certificates=$\{dir:${STORES}:both_cas.pem}`,
      "sasl.enabled.mechanisms=PLAIN",
      `${JAAS}=${PLAIN} user_removed="removed";`,
      ...overrides,
    ],
  });
}

async function alter(node: NodeProcess, set: Record<string, string>): Promise<void> {
  await using cluster = await connect([node.address]);
  const outcomes = await new Admin(cluster).alterConfigs([{ type: "broker", name: "1", set }]);
  assert.equal([...outcomes.values()], [true]);
}

function completesHandshake(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connectTls({ host: "127.0.0.1", port, rejectUnauthorized: false }, () => {
      resolve(true);
      socket.destroy();
    });
    socket.on("error", () => resolve(false));
  });
}

test("their listeners fail closed, the node starts, and TLS recovers when set again", async () => {
  const folder = await temporaryFolder("stored_references");
  const port = await freePorts(5);
  const metrics = async () => await (await fetch(`http://127.0.0.1:${port + 4}/metrics`)).text();
  const restoreCa = () => copyFile(`${STORES}/old_ca.pem`, join(folder, "ca"));
  const truststore = { [TRUSTSTORE]: `$\{dir:${folder}:ca}` };
  await restoreCa();
  await writeFile(join(folder, "jaas"), `${PLAIN} user_kept="kept";`);
  let node = await start(folder, port);
  try {
    await alter(node, { ...truststore, [JAAS]: `$\{dir:${folder}:jaas}` });
    assert.ok(await completesHandshake(port + 2));
    assert.match(await metrics(), "odradek_sasl_mechanism_disabled 0");
    await node.stop();
    await Promise.all(["ca", "jaas"].map((name) => rm(join(folder, name))));

    node = await start(folder, port);
    assert.not(await completesHandshake(port + 2));
    assert.match(await metrics(), 'odradek_tls_reload_failed{listener="TLS"} 1');
    assert.match(await metrics(), "odradek_sasl_mechanism_disabled 1");
    const errors = [
      `Listener TLS rejects all connections. Cannot read the dynamic config ${TRUSTSTORE}`,
      `PLAIN is disabled on listener SASL. Cannot read the dynamic config ${JAAS}`,
    ];
    await until(() => errors.every((error) => node.output().includes(error)));

    await restoreCa();
    await alter(node, truststore);
    await until(() => completesHandshake(port + 2));
  } finally {
    await node.kill();
    await removeFolder(folder);
  }
});

test("a controller resolves stored references before it loads its keystore", async () => {
  const folder = await temporaryFolder("stored_references");
  const port = await freePorts(5);
  const secured = [
    "listener.security.protocol.map=" +
      "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,TLS:SSL,SASL:SASL_PLAINTEXT",
    "metadata.log.max.record.bytes.between.snapshots=1",
    `listener.name.controller.ssl.keystore.location=${folder}/static.pem`,
    `listener.name.controller.ssl.truststore.certificates=$\{dir:${STORES}/..:ca.pem}`,
  ];
  await copyFile(`${STORES}/../server.pem`, join(folder, "static.pem"));
  await writeFile(join(folder, "password"), KEYSTORE_PASSWORD);
  let node = await start(folder, port, ...secured);
  try {
    await alter(node, {
      "listener.name.controller.ssl.keystore.location": `${STORES}/../server.p12`,
      "listener.name.controller.ssl.keystore.password": `$\{dir:${folder}:password}`,
    });
    await node.stop();
    // The stored certificate could not replace this one, which has another subject.
    await copyFile(`${STORES}/../server_renamed.pem`, join(folder, "static.pem"));
    node = await start(folder, port, ...secured);
    assert.ok(await completesHandshake(port + 1));
    assert.not.match(node.output(), "keeps old TLS material");
    await node.stop();

    await rm(join(folder, "password"));
    node = await start(folder, port, ...secured);
    assert.not(await completesHandshake(port + 1));
    await until(() => node.output().includes("Listener CONTROLLER rejects all connections"));
  } finally {
    await node.kill();
    await removeFolder(folder);
  }
});

test("a stored reference in a path does not fall back to the static keystore", async () => {
  const folder = await temporaryFolder("stored_references");
  const port = await freePorts(5);
  await writeFile(join(folder, "path"), `${STORES}/renewed.pem`);
  let node = await start(folder, port);
  try {
    await node.stop();
    // Kafka stores such a value, and a request to this node cannot.
    const log = join(folder, "data/__cluster_metadata-0/00000000000000000000.log");
    const last = [...readBatches(await readFile(log))].at(-1);
    const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "1" };
    const name = "listener.name.tls.ssl.keystore.location";
    const config = { ...resource, name, value: `$\{dir:${folder}:path}` };
    const value = encodeMetadataRecord({ type: "ConfigRecord", ...config }, 0);
    const header = { baseOffset: last?.nextOffset ?? 0, leaderEpoch: last?.leaderEpoch ?? 0 };
    await appendFile(log, buildBatch([{ value }], header));
    node = await start(folder, port);
    assert.not(await completesHandshake(port + 2));
  } finally {
    await node.kill();
    await removeFolder(folder);
  }
});

test.run();
