// Failed nodes, disks and connections to the quorum.

import { once } from "node:events";
import { cp, glob, readFile, rename, rm, writeFile } from "node:fs/promises";
import { createConnection, createServer, type Socket } from "node:net";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { freePort, LOOPBACK } from "../harness/ports.ts";
import { ODRADEK } from "../harness/software.ts";
import { eventually } from "../harness/wait.ts";
import type { HealthScenario } from "./scenario.ts";
import { odradek, SERVING, type Site } from "./site.ts";

const BROKER = { role: "broker" } as const;
/** The metadata keeps showing a failed broker as healthy. */
const NEVER_FENCED = ["broker.session.timeout.ms=3600000", "replica.lag.time.max.ms=3600000"];
const CREATE = "topics --create --if-not-exists --topic";
const PRELOAD = import.meta.resolve("./bad_machine.mjs");

/** Routes the broker's connections to the controller through a proxy. The result cuts them. */
async function proxyQuorum(site: Site, id: number): Promise<() => void> {
  const sockets: Socket[] = [];
  const proxy = createServer((client) => {
    const controller = createConnection(site.nodes.portOf(SERVING, "CONTROLLER"), LOOPBACK);
    for (const socket of [client, controller])
      sockets.push(socket.on("error", () => client.destroy()));
    client.pipe(controller).pipe(client);
  });
  const port = await freePort();
  await once(proxy.listen(port, LOOPBACK), "listening");
  site.nodes.addConfig(id, [`controller.quorum.voters=${SERVING}@${LOOPBACK}:${port}`]);
  const cut = (): void => {
    proxy.close();
    for (const socket of sockets) socket.destroy();
  };
  site.defer(cut);
  return cut;
}

async function expectProbe({ nodes }: Site, id: number, expected: RegExp): Promise<void> {
  await eventually(async () => {
    const { status, output } = await odradek("health", nodes.fileOf(id));
    assert.match(output.trim(), expected);
    assert.is(status, 0);
  }, 60_000);
}

async function expectStaleness(address: string, value: 0 | 1): Promise<void> {
  await eventually(async () => {
    const text = await (await fetch(`http://${address}/metrics`)).text();
    assert.ok(text.includes(`\nodradek_metadata_stale ${value}\n`));
    assert.is(/^\w+_underreplicatedpartitions /m.test(text), value === 0);
  }, 60_000);
}

export const NODE_SCENARIOS: readonly HealthScenario[] = [
  {
    name: "three healthy nodes",
    runsInCi: true,
    cluster: {},
    async plant(site) {
      await site.nodes.startAll();
      await site.succeed(`${CREATE} orders --partitions 3 --replication-factor 3`);
    },
    expected: {},
  },
  {
    name: "a stopped node and a failed disk",
    runsInCi: true,
    cluster: {
      config: ["offsets.topic.replication.factor=4"],
      configOf: (id, folder) =>
        id === 2 ? [`log.dirs=${folder},${folder}-second`, "message.max.bytes=5000"] : [],
    },
    async plant(site) {
      const { nodes } = site;
      await nodes.startAll();
      await site.succeed(`${CREATE} solo --replica-assignment 3`);
      await site.succeed(
        `${CREATE} strict --replica-assignment 1:3 --config min.insync.replicas=2`,
      );
      await site.succeed(`${CREATE} loose --replica-assignment 1:3 --config min.insync.replicas=1`);
      await nodes.stop(3);
      const second = `${nodes.folderOf(2)}-second`;
      await rename(second, `${second}.failed`);
      await writeFile(second, "");
      await site.succeed(`${CREATE} spread --replica-assignment 2,2`);
    },
    expected: {
      "node-down": /node 3 at .*: fenced/,
      "voter-lag": /controller 3: /,
      "offline-partition": /solo-0.* without a leader/,
      "under-min-isr": /rejected in 1 partition \(strict-0\)/,
      "under-replicated": /node 3 fell out of the ISR of .*loose-0/,
      "offline-log-dir": /node 2: log directory .*-second failed/,
      "topic-creation": /__consumer_offsets cannot be created/,
      "config-drift": /message\.max\.bytes: .* 5000 on 2/,
      "logged-error": /node 2: /,
    },
  },
  {
    name: "two nodes with one voter and an unreplicated topic",
    cluster: { nodes: [{}, BROKER] },
    async plant(site) {
      await site.nodes.startAll();
      await site.succeed(`${CREATE} solo --replica-assignment 2`);
    },
    expected: { "single-point-of-failure": /the loss of node 2 would lose records of .*solo/ },
    // A migration reports this as `downtime`.
    tools: ["health", "doctor", "report", "console"],
  },
  {
    name: "a frozen leader that is not fenced",
    cluster: { nodes: [{}, BROKER], config: NEVER_FENCED },
    async plant(site) {
      await site.nodes.startAll();
      await site.succeed(`${CREATE} solo --replica-assignment 2`);
      site.nodes.signal(2, "SIGSTOP");
    },
    expected: { "node-down": /node 2 at .* does not respond/, "unreachable-leader": /solo-0/ },
  },
  {
    name: "a broker without a quorum",
    cluster: { nodes: [{}, BROKER], config: NEVER_FENCED },
    async plant(site) {
      const cut = await proxyQuorum(site, 2);
      const metrics = `${LOOPBACK}:${await freePort()}`;
      site.nodes.addConfig(2, [`odradek.metrics.listener=${metrics}`]);
      await site.nodes.startAll();
      await expectProbe(site, 2, /^ready: [^;]*$/);
      await expectStaleness(metrics, 0);
      cut();
      await expectStaleness(metrics, 1);
    },
    expected: { "broker-without-quorum": /node 2 at .* cannot reach an active controller/ },
    verify: (site) => expectProbe(site, 2, /^ready: .*; warning: no active controller responds/),
  },
  {
    name: "a lost quorum",
    cluster: { nodes: [BROKER, { role: "controller" }] },
    async plant({ nodes }) {
      await nodes.startAll();
      await nodes.kill(2);
    },
    expected: { "no-quorum": /the brokers cannot reach an active controller/ },
  },
  {
    name: "a voter that has lost its directory",
    cluster: { nodes: 2, quorum: "dynamic" },
    async plant(site) {
      const { nodes } = site;
      await nodes.startAll();
      const { admin } = site.connect();
      await eventually(async () => assert.is((await admin.describeQuorum()).voters.length, 2));
      await nodes.kill(2);
      await rm(nodes.folderOf(2), { recursive: true });
      // Without a quorum it never becomes ready.
      await nodes.start(2, { ...ODRADEK, readyLine: /./ });
    },
    expected: { "lost-voters": /node 2 restarted without the voter's metadata directory/ },
  },
  {
    name: "a badly set up machine that has crashed and lost a log",
    runsInCi: true,
    cluster: {
      nodes: [
        {
          through: [
            "sh",
            "-c",
            'ulimit -n 2000; exec "$@"',
            "sh",
            "env",
            `NODE_OPTIONS=--import=${PRELOAD}`,
          ],
        },
        // The console has the wrong clock too, so only a majority can show the skew.
        BROKER,
        BROKER,
      ],
      configOf: (_, folder) => [`metadata.log.dir=${folder}-metadata`],
    },
    async plant(site) {
      const { nodes } = site;
      await nodes.startAll();
      await site.succeed(`${CREATE} lost --replica-assignment 1`);
      await site.connect().producer().send({ topic: "lost", value: "x" });
      await nodes.stop(SERVING);
      await nodes.start(SERVING);
      await nodes.kill(SERVING);
      await rm(join(nodes.folderOf(SERVING), "lost-0"), { recursive: true });
      const issue = (line: string) =>
        odradek("certificates", ...line.split(" "), "--dir", nodes.folder);
      await issue("ca");
      await issue(`node --name brief --host ${LOOPBACK} --days 2`);
      nodes.addConfig(SERVING, [`ssl.keystore.location=${nodes.folder}/brief.pem`]);
      await nodes.start(SERVING);
    },
    expected: {
      "unclean-exit": /probably killed/,
      "incomplete-replica": /lost-0/,
      "disk-space": /\(10 %\) left on the volume of .*\/1$/,
      volume: /\(10 %\) left on the volume of .*-metadata$/,
      "file-limit": /only 2000/,
      "clock-skew": /node 1: its clock is \d+ s ahead/,
      certificate: /listener SSL expires on/,
    },
  },
  {
    name: "a broker that returned with an empty disk, and restarted again",
    cluster: { nodes: [{}, BROKER], config: ["min.insync.replicas=1"] },
    async plant(site) {
      const { nodes } = site;
      await nodes.startAll();
      await site.succeed(`${CREATE} solo --replica-assignment 2`);
      await site.succeed(`${CREATE} pair --replica-assignment 2:1`);
      const producer = site.connect().producer();
      for (const topic of ["solo", "pair"]) await producer.send({ topic, value: "x" });
      await nodes.stop(2);
      await rm(nodes.folderOf(2), { recursive: true });
      await nodes.start(2);
      await nodes.stop(2);
      await nodes.start(2);
      const election = "leader-election --election-type unclean --topic solo --partition 0";
      await eventually(async () => {
        assert.match((await site.command("health --cluster")).output, election);
      }, 60_000);
      await site.succeed(election);
    },
    expected: { "lost-records": /node 2: 1 partition \(solo-0 at offsets from 0\) continued/ },
    async verify(site) {
      assert.is((await site.command("health --cluster")).status, 1);
      for await (const mark of glob(`${site.nodes.folderOf(2)}/.odradek_lost.*`)) await rm(mark);
      await site.succeed("health --cluster");
    },
  },
  {
    name: "a last replica that was replaced by an old copy",
    cluster: { nodes: [{}, BROKER, BROKER], config: ["min.insync.replicas=1"] },
    async plant(site) {
      const { nodes } = site;
      const [folder, topics] = [nodes.folderOf(2), ["held", "cut"]];
      await nodes.startAll();
      for (const topic of topics) await site.succeed(`${CREATE} ${topic} --replica-assignment 2:3`);
      const producer = site.connect().producer();
      const write = () => Promise.all(topics.map((topic) => producer.send({ topic, value: "x" })));
      await write();
      await nodes.stop(3);
      await write();
      await nodes.stop(2);
      await cp(folder, `${folder}.old`, { recursive: true });
      await nodes.start(2);
      await write();
      await nodes.stop(2);
      await rm(folder, { recursive: true });
      await rename(`${folder}.old`, folder);
      await nodes.start(3);
      await site.succeed("leader-election --election-type unclean --topic cut --partition 0");
      await nodes.start(2);
    },
    expected: { "withheld-replica": /held-0/, "truncated-replica": /cut-0/ },
  },
  {
    name: "an only replica with a damaged batch that no client has fetched",
    cluster: { nodes: [{}], config: ["odradek.scrub.interval.ms=1000"] },
    async plant(site) {
      const { nodes } = site;
      await nodes.startAll();
      await site.succeed(`${CREATE} only --config segment.bytes=1048576`);
      const producer = site.connect().producer({ compression: "none" });
      for (const key of "ab") await producer.send({ topic: "only", key, value: key.repeat(6e5) });
      await nodes.stop(1);
      const segment = join(nodes.folderOf(1), "only-0", `${"0".repeat(20)}.log`);
      await writeFile(segment, (await readFile(segment)).with(-2, 0));
      await nodes.start(1);
    },
    expected: { "corrupt-replica": /only-0/ },
  },
  {
    name: "a stopped cluster with a damaged log",
    cluster: { nodes: [{}, BROKER], config: ["min.insync.replicas=1"] },
    async plant(site) {
      const { nodes } = site;
      await nodes.startAll();
      await site.succeed(`${CREATE} pair --replica-assignment 1:2`);
      await site.connect().producer().send({ topic: "pair", value: "x" });
      await nodes.stop(2);
      await nodes.kill(1);
      const segment = join(nodes.folderOf(2), "pair-0", `${"0".repeat(20)}.log`);
      await writeFile(segment, (await readFile(segment)).with(-2, 0));
    },
    expected: {
      bootstrap: /connection refused/,
      "damaged-log": /node 2: .*pair-0/,
      "last-replica": /node 1: .*pair-0/,
    },
    // The others need a running broker.
    tools: ["health", "doctor", "report"],
  },
];
