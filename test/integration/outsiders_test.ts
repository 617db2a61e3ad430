// Outsiders, which cannot be a part of the cluster that they are led to: they end with a line that
// says why, and the controller has one as well.
// Runs in test:full.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { systemClock, type Uuid } from "@odradek/base";
import { Peer, tcpTransport } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { BrokerRegistration } from "@odradek/protocol/messages/broker_registration";
import { readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { encodeMetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { scanLog } from "../harness/log_files.ts";
import { freePort } from "../harness/ports.ts";
import { failedStart, type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

interface House {
  folder: string;
  node: NodeProcess;
  /** Of a broker that goes to the node's controller. */
  broker: readonly string[];
}

const test = suite<House>("outsiders");
const CLUSTER = "cluster.id=AAAAAAAAQACAAAAAAAAAAQ";
const OTHER_ID = "AAAAAAAAQACAAAAAAAAAHA" as Uuid;
const UNTIL_MS_MAX = 60_000;

test.before(async (house) => {
  house.folder = await temporaryFolder("outsiders");
  const port = await freePort();
  const controller = `127.0.0.1:${port + 10}`;
  const names = "controller.listener.names=CONTROLLER";
  house.node = await startProcess({
    port,
    dataDir: join(house.folder, "1"),
    overrides: [
      "process.roles=broker,controller",
      "node.id=1",
      `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://${controller}`,
      `controller.quorum.bootstrap.servers=${controller}`,
      ...[names, CLUSTER],
    ],
  });
  house.broker = [
    "process.roles=broker",
    names,
    `controller.quorum.bootstrap.servers=${controller}`,
    "odradek.metrics.listener=",
  ];
});

test.after(async ({ folder, node }) => {
  await node.stop();
  await removeFolder(folder);
});

async function refused({ folder, broker }: House, ...settings: string[]): Promise<string> {
  const own = [
    `listeners=PLAINTEXT://127.0.0.1:${await freePort()}`,
    `log.dirs=${join(folder, `${Math.random()}`)}`,
    ...settings,
  ];
  const args = [...broker, ...own].flatMap((setting) => ["--override", setting]);
  const { code, output } = await failedStart(args);
  assert.is(code, 1);
  return output;
}

const linesWith = (output: string, text: string): string[] =>
  output.split("\n").filter((line) => line.includes(text));

test("a broker of another cluster ends at once, with a line on both sides", async (house) => {
  const output = await refused(house, "node.id=2", "cluster.id=BBBBBBBBQACAAAAAAAAAAQ");
  assert.match(
    output,
    /controller rejected broker 2 \(INCONSISTENT_CLUSTER_ID\): its controllers belong to another/,
  );
  const told = linesWith(house.node.output(), "INCONSISTENT_CLUSTER_ID");
  // Another one after ten seconds, on a machine that is slow.
  assert.ok(told.length > 0 && told.length < 5);
  assert.match(told[0] ?? "", /Rejected Fetch from raft-2 at 127\.0\.0\.1: Cluster id BBBB/);
});

test("a second process of a node that lives is told so, and gives up", async (house) => {
  const output = await refused(
    house,
    "node.id=1",
    CLUSTER,
    "initial.broker.registration.timeout.ms=1500",
  );
  assert.match(output, /Cannot register broker 1: DUPLICATE_BROKER_REGISTRATION/);
  const told = linesWith(house.node.output(), "DUPLICATE_BROKER_REGISTRATION");
  // Another one after ten seconds, on a machine that is slow.
  assert.ok(told.length > 0 && told.length < 5);
  assert.match(told[0] ?? "", /Another process has node id 1: give this one a different node\.id/);
});

test("a broker that does not know the cluster's metadata.version is told so", async (house) => {
  const { node } = house;
  const signal = AbortSignal.timeout(UNTIL_MS_MAX);
  const at = { host: "127.0.0.1", port: node.port + 10 };
  const socket = await tcpTransport().connect(at, signal);
  const peer = new Peer(socket, { clock: systemClock, clientId: "older" });
  const { errorCode } = await peer.ask(BrokerRegistration, {
    version: 4,
    body: {
      brokerId: 9,
      clusterId: CLUSTER.replace("cluster.id=", ""),
      incarnationId: OTHER_ID,
      listeners: [{ name: "PLAINTEXT", host: "127.0.0.1", port: 1, securityProtocol: 0 }],
      features: [{ name: "metadata.version", minSupportedVersion: 7, maxSupportedVersion: 29 }],
      rack: null,
      logDirs: [OTHER_ID],
      previousBrokerEpoch: -1n,
    },
  }, { timeoutMs: UNTIL_MS_MAX });
  peer.close();
  assert.is(errorName(errorCode), "UNSUPPORTED_VERSION");
  // It comes by a pipe, the answer by a socket.
  const line = await until(node.output, () => linesWith(node.output(), "UNSUPPORTED_VERSION")[0]);
  assert.match(line, "Rejected BrokerRegistration from older at 127.0.0.1: Broker 9 supports ");
  assert.match(line, "metadata.version 7 to 29, but the cluster uses 30");
});

test("a node whose cluster runs a metadata.version that it does not know ends", async (house) => {
  const dataDir = join(house.folder, "newer");
  const port = await freePort();
  const settings = ["--override", `listeners=PLAINTEXT://127.0.0.1:${port}`];
  const args = [...settings, "--override", `log.dirs=${dataDir}`];
  const node = await startProcess({ port, dataDir });
  await node.stop();
  const log = join(dataDir, "__cluster_metadata-0", "00000000000000000000.log");
  const bytes = await readFile(log);
  const { nextOffset: baseOffset } = await scanLog(log, 0);
  const leaderEpoch = [...readBatches(bytes)].at(-1)?.leaderEpoch ?? 0;
  const level = { type: "FeatureLevelRecord", name: "metadata.version", featureLevel: 34 } as const;
  const record = { key: null, value: encodeMetadataRecord(level, 0) };
  const batch = buildBatch([record], { baseOffset, leaderEpoch, timestamp: Date.now() });
  await writeFile(log, Buffer.concat([bytes, batch]));
  const { code, output } = await failedStart(args);
  assert.is(code, 1);
  const lines = linesWith(
    output,
    "The cluster runs metadata.version 34, and this release supports 7",
  );
  assert.is(lines.length, 1, output);
});

test.run();
