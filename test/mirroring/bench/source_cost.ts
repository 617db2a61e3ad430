// Measures what a link costs its source. The method and the results are in ../README.md.

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Cluster, connect, unwrap } from "@odradek/client";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { wholeNumber } from "../../harness/command_line.ts";
import { cpuMs } from "../../harness/costs.ts";
import { CONTROLLER_OFFSET, freePorts, LOOPBACK } from "../../harness/ports.ts";
import { ODRADEK } from "../../harness/software.ts";
import { median } from "../../harness/statistics.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { eventually, pause } from "../../harness/wait.ts";
import { progress } from "../../tiered/progress.ts";
import { withZooKeeper } from "../migration/sites.ts";
import { startDelayProxy } from "./delay_proxy.ts";
import { PRODUCTION_KAFKA, startLink, startMirrorMaker } from "./destinations.ts";
import { BatchFeed, countRecords, PARTITIONS, TOPIC } from "./feed.ts";

const { values: flags } = parseArgs({
  options: {
    only: { type: "string" },
    partitions: { type: "string", default: "5000" },
    groups: { type: "string", default: "1000" },
    seconds: { type: "string", default: "20" },
    "without-peers": { type: "boolean", default: false },
  },
});
const seconds = wholeNumber("--seconds", flags.seconds, 1);
const groupCount = wholeNumber("--groups", flags.groups, 1);
const hasPeers = !flags["without-peers"];
const [TOPIC_PARTITIONS, ROUNDS, COPY_TIMEOUT_MS] = [10, 3, 900_000];
const topics = Array.from(
  { length: Math.ceil(wholeNumber("--partitions", flags.partitions, 1) / TOPIC_PARTITIONS) },
  (_, i) => `${TOPIC}-${i}`,
);
/** A link polls all of these every 5 s. */
const SAME_INTERVALS = [
  ...["refresh.topics", "refresh.groups", "sync.topic.configs", "emit.checkpoints"].map(
    (task) => `${task}.interval.seconds=5`,
  ),
  "sync.group.offsets.interval.seconds=5",
  "sync.group.offsets.enabled=true",
  "sync.topic.acls.enabled=false",
  "offset-syncs.topic.location=target",
];
const verdicts = new Verdicts();

function partitionsOf(topic = "") {
  return Array.from({ length: TOPIC_PARTITIONS }, (_, partition) => ({ topic, partition }));
}

async function createTopics({ admin }: Cluster): Promise<void> {
  await ensureTopics(admin, [{ name: TOPIC, partitions: PARTITIONS.length }]);
  for (let i = 0; i < topics.length; i += 100) {
    const some = topics.slice(i, i + 100);
    await ensureTopics(
      admin,
      some.map((name) => ({ name, partitions: TOPIC_PARTITIONS })),
    );
    const queries = some.flatMap(partitionsOf).map((one) => ({ ...one, timestamp: -1 }));
    await eventually(
      async () => (await admin.listOffsets(queries)).forEach(unwrap),
      COPY_TIMEOUT_MS,
    );
    progress(`created ${i + some.length} of ${topics.length} topics`);
  }
}

/** Each partition gets one record, and each group the offsets of one topic. */
async function fill(source: Cluster): Promise<void> {
  await createTopics(source);
  await using producer = source.producer();
  await Promise.all(
    topics.flatMap(partitionsOf).map((one) => producer.send({ ...one, value: "x" })),
  );
  for (let i = 0; i < groupCount; i++) {
    const offsets = partitionsOf(topics[i % topics.length]).map((one) => ({ ...one, offset: 1 }));
    (await source.admin.alterGroupOffsets(`group-${i}`, offsets)).forEach(unwrap);
  }
}

/** A destination that has not copied everything would be cheap for the wrong reason. */
async function untilCopied({ admin }: Cluster, source: Cluster): Promise<void> {
  const feed = new BatchFeed(source, 1);
  const queries = topics.flatMap(partitionsOf).map((one) => ({ ...one, timestamp: -1 }));
  await eventually(async () => {
    // MirrorMaker 2 sends ten pending offset syncs per copied record, or else per minute.
    for (let i = 0; i < seconds; i++) await feed.write(1).then(() => pause(250));
    const groups = (await admin.listGroups()).filter(({ groupId }) => groupId.startsWith("group-"));
    progress(`copied ${groups.length} of ${groupCount} groups`);
    assert.is(groups.length, groupCount);
    assert.ok((await admin.listOffsets(queries)).values().every((end) => unwrap(end).offset > 0));
  }, COPY_TIMEOUT_MS);
}

async function measureIdle(): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const software = hasPeers ? PRODUCTION_KAFKA : ODRADEK;
  const nodes = cleanup.use(await startCluster({ nodes: 1, software }));
  const source = cleanup.use(connect(nodes.addresses));
  await fill(source);
  // MirrorMaker 2 restarts its tasks whenever it finds a partition missing at the destination.
  const options = { properties: SAME_INTERVALS, prepare: createTopics };
  const all = [];
  for (const start of hasPeers ? [startLink, startMirrorMaker] : [startLink]) {
    const one = await start(nodes.addresses, cleanup, options);
    all.push(one);
    await untilCopied(one.cluster, source);
    await one.set("pause");
    progress("a destination has copied everything");
  }
  const costs = all.map((): number[] => []);
  for (let round = 0; round <= (hasPeers ? ROUNDS : 1); round++) {
    for (const [i, one] of all.entries()) {
      await one.set("resume");
      await pause(500 * seconds);
      const before = cpuMs(nodes.pidOf(1));
      await pause(1000 * seconds);
      costs[i]?.push((cpuMs(nodes.pidOf(1)) - before) / seconds);
      await one.set("pause");
    }
    progress(`round ${round}: ${costs.map((one) => one[round]?.toFixed(1)).join(" and ")} ms/s`);
  }
  const [link = NaN, peer] = costs.map((one) => median(one.slice(1)));
  if (peer === undefined) return;
  const seen = `${link.toFixed(1)} / ${peer.toFixed(1)} = ${(link / peer).toFixed(2)}`;
  verdicts.target("source's CPU ms per s, against MirrorMaker 2 (target: 1)", link <= peer, seen);
}

async function measureTraffic(): Promise<void> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "odradek-zookeeper-"));
  await using cleanup = new AsyncDisposableStack();
  const port = await freePorts(3);
  const at = (offset: number): string => `${LOOPBACK}:${port + offset}`;
  const options = hasPeers ? await withZooKeeper(folder.path, cleanup) : {};
  const controller = hasPeers ? "" : `,CONTROLLER://${at(CONTROLLER_OFFSET)}`;
  const config = [
    ...(options.config ?? []),
    `listeners=PLAINTEXT://${at(0)},PROXY://${at(1)}${controller}`,
    `advertised.listeners=PLAINTEXT://${at(0)},PROXY://${at(2)}`,
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,PROXY:PLAINTEXT,CONTROLLER:PLAINTEXT",
  ];
  const nodes = hasPeers ? ([{ id: 1, role: "broker" }] as const) : 1;
  cleanup.use(await startCluster({ ...options, nodes, port, config }));
  const proxy = cleanup.use(await startDelayProxy(port + 2, port + 1, 0));
  const source = cleanup.use(connect(at(0)));
  await ensureTopics(source.admin, [{ name: TOPIC, partitions: PARTITIONS.length }]);
  const { cluster: mirror } = await startLink(at(2), cleanup);
  for (const batchRecords of [64, 8]) {
    const [feed, before] = [new BatchFeed(source, batchRecords), proxy.transferred()];
    for (let i = 0; i < seconds; i++) await feed.write(1).then(() => pause(1000));
    await eventually(async () => assert.is(await countRecords(mirror), await countRecords(source)));
    const ratio = (proxy.transferred() - before) / feed.bytes;
    const size = Math.round(feed.bytes / seconds / PARTITIONS.length / 1000);
    const what = `traffic per byte of records, in batches of ${size} kB (target: 1.1)`;
    verdicts.target(what, ratio <= 1.1, ratio.toFixed(3));
  }
}

if (flags.only !== "idle") await measureTraffic();
if (flags.only !== "traffic") await measureIdle();
process.exitCode = verdicts.end();
