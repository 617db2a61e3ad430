// Compares the preview of a shorter retention with what retention then deletes, on generated logs.
// Runs in test:full.

import { seededRandom } from "@odradek/base";
import { type Cluster, type ConfigChange, unwrap } from "@odradek/client";
import { assessChange } from "@odradek/operations/assessment/assess";
import { readBounds } from "@odradek/operations/records/browse";
import { startBroker } from "@odradek/testing";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";

const HOUR_MS = 3_600_000;
const SEEDS = Array.from({ length: 24 }, (_, i) => i + 1);
const PARTITIONS = [0, 1];

async function createTopic({ admin }: Cluster, name: string, segmentBytes: number): Promise<void> {
  const configs = { "retention.ms": "-1", "internal.segment.bytes": `${segmentBytes}` };
  (await admin.createTopics([{ name, partitions: PARTITIONS.length, configs }])).forEach(unwrap);
}

/** Ages are whole hours and limits half hours, so the duration of the test changes no result. */
async function generate(cluster: Cluster, seed: number): Promise<ConfigChange> {
  const [random, topic] = [seededRandom(seed), `log-${seed}`];
  await createTopic(cluster, topic, 1000 + random.below(5000));
  await using producer = cluster.producer({ lingerMs: 0 });
  const count = 20 + random.below(30);
  const disorder = random.below(12);
  for (let i = 0; i < count; i++) {
    const timestamp = Date.now() - (count - i + random.below(1 + disorder)) * HOUR_MS;
    const value = "x".repeat(random.below(600));
    await producer.send({ topic, partition: random.below(2), timestamp, value });
  }
  if (seed % 4 === 0) await cluster.admin.deleteRecords([{ topic, partition: 0, offset: 2 }]);
  const byTime = { "retention.ms": `${(random.below(count) + 0.5) * HOUR_MS}` };
  const bySize = { "retention.bytes": `${random.below(100 * count)}` };
  return {
    type: "topic",
    name: topic,
    set: [byTime, bySize, { ...byTime, ...bySize }][seed % 3] ?? {},
  };
}

async function previewOf(cluster: Cluster, change: ConfigChange): Promise<string> {
  const { consequences } = await assessChange(
    cluster,
    { alterConfig: [change] },
    { isPreview: true },
  );
  return consequences.map(({ message }) => message).join();
}

async function recordCount(cluster: Cluster, topic: string): Promise<number> {
  const bounds = await readBounds(cluster, { topic, partitions: PARTITIONS });
  return bounds.reduce((sum, { start, end }) => sum + end - start, 0);
}

/** A check that empties the sentinel twice has visited every partition in between. */
async function awaitRetention(cluster: Cluster): Promise<void> {
  const topic = "sentinel";
  await createTopic(cluster, topic, 1000);
  await cluster.admin.alterConfigs([{ type: "topic", name: topic, set: { "retention.ms": "1" } }]);
  await using producer = cluster.producer();
  for (let round = 0; round < 3; round++) {
    await producer.send({ topic, value: "x" });
    await until("retention has run", async () => (await recordCount(cluster, topic)) === 0);
  }
}

test("retention deletes exactly the previewed records", async () => {
  await using broker = await startBroker({ config: { "log.retention.check.interval.ms": "100" } });
  await using cluster = broker.connect();
  const changes = await Promise.all(SEEDS.map((seed) => generate(cluster, seed)));
  const counts = () => Promise.all(changes.map(({ name }) => recordCount(cluster, name)));
  const previews = await Promise.all(changes.map((change) => previewOf(cluster, change)));
  const before = await counts();
  (await cluster.admin.alterConfigs(changes)).forEach(unwrap);
  await awaitRetention(cluster);
  const deleted = (await counts()).map((count, i) => (before[i] ?? 0) - count);
  const previewed = previews.map((text) => Number(/, about (\d+) of /.exec(text)?.[1] ?? 0));
  assert.equal(previewed, deleted, previews.join("\n"));
  const all = previews.join("\n");
  assert.match(all, /about \d+ of .* by the next retention check, within 100 ms/);
  assert.match(all, /none of .* whole segments/);
  assert.match(all, /beyond the limit until the partition exceeds the limit/);
});

test("the preview says when the records of a segment that stays will expire", async () => {
  await using broker = await startBroker();
  await using cluster = broker.connect();
  await createTopic(cluster, "t", 1 << 20);
  await using producer = cluster.producer();
  for (const hours of [30, 20, 4]) {
    await producer.send({
      topic: "t",
      partition: 0,
      timestamp: Date.now() - hours * HOUR_MS,
      value: "",
    });
  }
  const preview = (ms: number) =>
    previewOf(cluster, { type: "topic", name: "t", set: { "retention.ms": `${ms}` } });
  assert.match(await preview(10 * HOUR_MS), /none of 3 .* about 2 records .* expires: in 6 h /);
  assert.match(await preview(7), /=7 \(7 ms\), about 3 of 3 .* within 5 min$/);
  for (const hours of [30, 9]) {
    const timestamp = Date.now() - hours * HOUR_MS;
    await producer.send({ topic: "t", partition: 1, timestamp, value: "" });
  }
  assert.match(await preview(10 * HOUR_MS), /about 3 records .* in (1 h|59 min|60 min)/);
});

test("the preview counts the records that reach the limit before the next check", async () => {
  await using broker = await startBroker();
  await using cluster = broker.connect();
  (await cluster.admin.createTopics([{ name: "a", partitions: 1 }])).forEach(unwrap);
  await using producer = cluster.producer();
  const now = Date.now();
  for (const seconds of [30, 30, 0]) {
    await producer.send({ topic: "a", timestamp: now - seconds * 1000, value: "" });
  }
  const changesTo = (ms: number): ConfigChange[] => [
    { type: "topic", name: "a", set: { "retention.ms": `${ms}` } },
    { type: "broker", name: "", set: { "log.retention.ms": `${ms}` } },
  ];
  for (const change of [20_000, 60_000].flatMap(changesTo)) {
    assert.match(await previewOf(cluster, change), /about 3 of 3 .* can expire by the next .*min$/);
  }
  for (const change of changesTo(HOUR_MS)) assert.is(await previewOf(cluster, change), "");
});

test.run();
