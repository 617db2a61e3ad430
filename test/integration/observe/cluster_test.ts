// top, the lag metric, apply, export and consume on three nodes under load, and with one node down.
// Runs in test:full.
// Runs nightly.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Cluster, connect, topic } from "@odradek/client";
import type { TopSample } from "@odradek/operations/top/sample";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster, type TestCluster } from "../../harness/cluster.ts";
import { textOf } from "../../harness/commands.ts";
import { NumberedLoad } from "../../harness/load.ts";
import { freePort } from "../../harness/ports.ts";
import { eventually, until } from "../../harness/wait.ts";

const test = suite("observing three nodes");

const RATE = 200;
const HOUR_MS = 3_600_000;
const TOPICS = `
topics:
  - {name: load, partitions: 6, replicationFactor: 3}
  - {name: old, partitions: 3, replicationFactor: 1}
  - {name: txn, partitions: 1, replicationFactor: 3}
`;

const cleanup = new AsyncDisposableStack();
const metricsPorts = new Map<number, number>();
let nodes: TestCluster;
let kafka: Cluster;
let load: NumberedLoad;

function odradek(line: string): Promise<string> {
  return textOf(...line.split(" "), "--bootstrap-server", nodes.addresses);
}

async function apply(text: string, flags = "--execute"): Promise<string> {
  const path = join(nodes.folder, "cluster.yaml");
  await writeFile(path, text);
  return await odradek(`apply -f ${path} ${flags}`);
}

async function top(): Promise<TopSample> {
  return JSON.parse(await odradek("top --json --interval 1")) as TopSample;
}

function assertNear(actual: number | null | undefined, expected: number): void {
  const isNear = Math.abs((actual ?? NaN) - expected) <= 0.3 * expected;
  assert.ok(isNear, `${actual} is not near ${expected}`);
}

const untilTop = (check: (sample: TopSample) => void) => eventually(async () => check(await top()));

async function setUp(): Promise<void> {
  for (const id of NODES) metricsPorts.set(id, await freePort());
  nodes = cleanup.use(
    await startCluster({
      config: ["offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=1"],
      configOf: (id) => [
        `odradek.metrics.listener=127.0.0.1:${metricsPorts.get(id)}`,
        `odradek.reactors=${id === 1 ? 2 : 1}`,
      ],
    }),
  );
  kafka = cleanup.use(connect(nodes.addresses, { clientId: "reader\x1b[2J", onWarning: () => {} }));
  assert.match(await apply(TOPICS), "Done.");
  load = new NumberedLoad(nodes.addresses, {
    topic: "load",
    partitions: 4,
    recordsPerSecond: RATE,
  });
  cleanup.defer(() => load.stop());
  const stopping = new AbortController();
  const reading = (async () => {
    const { signal } = stopping;
    for await (const _ of kafka.read(topic("load"), { partition: 0, signal }));
  })();
  cleanup.defer(() => (stopping.abort(), reading));
}

// uvu does not print the error of a hook.
test.before(() =>
  setUp().catch((error) => {
    console.error(error, ...NODES.map((id) => nodes?.logOf(id)));
    throw error;
  }),
);
test.after(() => cleanup.disposeAsync());

test("top attributes traffic to partitions, brokers and clients", async () => {
  await untilTop(({ brokers, topics, partitions, clients, notes }) => {
    assert.equal([notes, brokers.map(({ source }) => source)], [[], NODES.map(() => "counters")]);
    assert.is(topics[0]?.topic, "load");
    assertNear(topics[0]?.recordsInRate, RATE);
    const [read, unread] = partitions;
    assert.equal([read?.topic, read?.partition, unread?.bytesOutRate], ["load", 0, 0]);
    assertNear(read?.share, 0.25);
    assertNear(read?.bytesInRate, (1000 * RATE) / 4);
    assertNear(read?.bytesOutRate, (1000 * RATE) / 4);
    assert.is(partitions.filter((one) => one.topic === "load" && one.bytesInRate).length, 4);
    const reader = clients.find(({ clientId }) => clientId.startsWith("reader"));
    assertNear(reader?.bytesOutRate, (1100 * RATE) / 4);
    assertNear(Math.max(...clients.map(({ bytesInRate }) => bytesInRate)), 1100 * RATE);
    assert.equal([reader?.principal, reader?.host], ["User:ANONYMOUS", "127.0.0.1"]);
  });
  const text = await odradek("top --once --interval 0.2");
  assert.match(text, /3 of 3 brokers live.*\nBROKER .*\nTOPIC .*\nPARTITION .*\nCLIENT /s);
  assert.ok(text.includes("reader\\u001b[2J") && !text.includes("\x1b"), text);
});

test("top shows a client that connects for each request, and one that is throttled", async () => {
  const quota = "quotas: [{clientId: slow, limits: {producer_byte_rate: 10000}}]";
  assert.match(await apply(quota), "Done.");
  await using slow = connect(nodes.addresses, { clientId: "slow", onWarning: () => {} });
  const producer = slow.producer();
  let isOver = false;
  const repeat = async (action: () => Promise<unknown>): Promise<void> => {
    while (!isOver) await action();
  };
  const loops = [
    repeat(() => producer.send({ topic: "load", partition: 5, value: "x".repeat(5000) })),
    repeat(async () => {
      await using brief = connect(nodes.addresses, { clientId: "brief" });
      await brief.admin.listTopics();
    }),
  ];
  await untilTop(({ clients }) => {
    const [brief, throttled] = ["brief", "slow"].map((id) =>
      clients.find((one) => one.clientId === id),
    );
    assert.ok((brief?.requestRate ?? 0) > 10 && (brief?.connections ?? 9) < 9);
    assert.ok((throttled?.throttledRate ?? 0) > 0.2);
  }).finally(() => (isOver = true));
  await Promise.all(loops);
});

test("top and the first scrape show the age of the oldest uncommitted record", async () => {
  const producer = kafka.producer();
  for (const partition of [0, 1, 2]) {
    for (const hours of [9, partition + 1]) {
      const timestamp = Date.now() - hours * HOUR_MS;
      await producer.send({ topic: "old", partition, value: "x", timestamp });
    }
    // Each broker has one of the partitions, so a coordinator reads some of them from another.
    await kafka.admin.alterGroupOffsets(`g${partition}`, [{ topic: "old", partition, offset: 1 }]);
    await kafka.admin.alterGroupOffsets("all", [{ topic: "old", partition, offset: 1 }]);
  }
  await kafka
    .producer({ transactionalId: "x" })
    .transaction(({ send }) => send({ topic: "txn", value: "x" }));
  await kafka.admin.alterGroupOffsets("marker", [{ topic: "txn", partition: 0, offset: 1 }]);
  const expected = { all: 3, g2: 3, g1: 2, g0: 1, marker: 0 };
  const { groups = [] } = await top();
  const hours = (seconds: number | null): number => Math.round((seconds ?? NaN) / 3600);
  assert.equal(
    Object.fromEntries(groups.map((one) => [one.groupId, hours(one.lagSeconds)])),
    expected,
  );
  assert.is(groups.at(-1)?.groupId, "marker");
  const scrapes = await Promise.all(
    NODES.map(async (id) =>
      (await fetch(`http://127.0.0.1:${metricsPorts.get(id)}/metrics`)).text(),
    ),
  );
  const series = scrapes
    .join("")
    .matchAll(/^odradek_group_lag_seconds\{consumergroup="(\w+)".* (\S+)$/gm);
  const seconds = new Map(Array.from(series, ([, group, value]) => [group, Number(value)]));
  assert.equal(Object.fromEntries(Array.from(seconds, ([id, age]) => [id, hours(age)])), expected);
  assert.is(seconds.get("marker"), 0);
});

test("the commands work with one node down", async () => {
  await nodes.kill(3);
  const { brokers } = await top();
  assert.match(brokers.find(({ id }) => id === 3)?.state ?? "", /unreachable|fenced/);
  await untilTop(({ brokers: [, , last], topics, partitions, groups }) => {
    assert.equal([last?.id, last?.state, last?.recordsInRate], [3, "fenced", null]);
    assertNear(topics[0]?.recordsInRate, RATE);
    assert.is(partitions.filter(({ leader }) => leader === null).length, 1);
    const all = groups?.find(({ groupId }) => groupId === "all");
    assert.equal([all?.lag, all?.isComplete], [2, false]);
  });
  const more = `${TOPICS}  - {name: new, replicationFactor: 2, config: {retention.ms: 1000}}`;
  assert.match(await apply(more), "Done.");
  await until(
    "both brokers know",
    async () => (await apply(more, "--check")) === "Nothing to do.\n",
  );
  const [exported = "", warning] = (await odradek("export")).split("Warning: ");
  assert.is(warning, "broker 3 is down, so its dynamic config is not exported\n");
  const unseen = "Warning: The configs of 1 unavailable broker (3) were not compared";
  assert.is(await apply(exported, "--prune"), `Nothing to do.\n${unseen}\n`);
  assert.match(await apply("brokers: [{id: 3}]"), "line 1: broker 3 is down");
  assert.match(
    await odradek("consume --topic load --tail 3"),
    /^((x+|load-\d+ +)\n){3}Processed a total of 3/,
  );
  assert.is(load.failed, 0);
});

test.run();
