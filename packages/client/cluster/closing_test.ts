// A program that closes its cluster is done with it: nothing goes on behind its back.

import { Fault, sleep, type Transport } from "@odradek/base";
import { seededRandom } from "@odradek/base/random";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Cluster } from "../cluster.ts";
import { Consumer } from "../consumer/consumer.ts";
import { GroupConsumer } from "../groups/group_consumer.ts";
import { Producer } from "../producer/producer.ts";
import { ClusterClosed } from "../refused.ts";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { singleRecords } from "../testing/single_records.ts";

const test = suite("cluster/closing");

test("Cluster.close ends calls, producers and consumers within a second", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 2);
  const cluster = fake.cluster();
  const consumer = new Consumer(cluster);
  const member = new GroupConsumer(cluster, { groupId: "g", heartbeatMs: 300, reset: "latest" });
  const producer = new Producer(cluster);
  await fake.clock.runFor(producer.send({ topic: "t", value: "before" }));
  const first = async (records: AsyncIterable<unknown>): Promise<unknown> => {
    for await (const record of records) return record;
    return undefined;
  };
  const endless = { timeoutMs: Number.POSITIVE_INFINITY };
  const underWay = [
    () => cluster.persist(() => cluster.topic("missing"), endless),
    () => first(consumer.consume({ topic: "t" })),
    () => first(singleRecords(member, "t")),
    async () => {
      await sleep(fake.clock, 5001);
      return await producer.send({ topic: "t", value: "after" });
    },
  ].map((begin) => begin().catch((error: unknown) => error));
  await fake.clock.runUntil(fake.clock.monotonic() + 5000);
  cluster.close();
  const ends = await fake.clock.runFor(Promise.all(underWay), 1000);
  for (const [i, end] of ends.entries()) assert.instance(end, ClusterClosed, `${i}: ${end}`);
  // Its member's partitions are free when the session has ended.
  await fake.clock.runFor(member.close(), 1000);
});

test("Cluster.close gives up addresses that say nothing, without a warning", async () => {
  const clock = new SimulatedClock();
  const told: string[] = [];
  const silent: Transport = {
    listen: () => Promise.reject(new Error("It only connects")),
    connect: (_, signal) =>
      new Promise((_, reject) => {
        signal?.addEventListener("abort", () => reject(new Fault("network", "given up")));
      }),
  };
  const cluster = new Cluster({
    bootstrap: [{ host: "a", port: 1 }],
    transport: silent,
    clock,
    random: seededRandom(1),
    onWarning: ({ message }) => void told.push(message),
  });
  const asked = cluster.persist(() => cluster.refresh()).catch((error: unknown) => error);
  await clock.runUntil(1000);
  cluster.close();
  assert.instance(await clock.runFor(asked, 10), ClusterClosed);
  await clock.runUntil(60_000);
  assert.equal(told, []);
});

test("a second Producer.close resolves only when the records are written", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const producer = fake.cluster().producer({ lingerMs: 1000 });
  let written = 0;
  for (let i = 0; i < 100; i++) {
    void producer.send({ topic: "t", value: "v" }).then(() => written++);
  }
  void producer.close();
  await fake.clock.runFor(producer.close());
  assert.is(written, 100);
});

test("Cluster.close closes its consumers, then its producers", async () => {
  const fake = new FakeCluster();
  fake.addTopic("in", 1);
  fake.addTopic("out", 1);
  const kafka = fake.cluster();
  const producer = kafka.producer({ lingerMs: 60_000 });
  const sends = [producer.send({ topic: "in", value: "v" })];
  await fake.clock.runFor(producer.flush());
  const started = Promise.withResolvers<void>();
  const running = kafka.consumer("g").run(topic("in"), async () => {
    started.resolve();
    await sleep(fake.clock, 1000);
    sends.push(producer.send({ topic: "out", value: "v" }));
  });
  await fake.clock.runFor(started.promise);
  assert.is(kafka.close(), kafka.close());
  await fake.clock.runFor(Promise.all([kafka.close(), running]), 5000);
  assert.is((await Promise.all(sends)).length, 2);
  assert.ok(fake.asked.includes("LeaveGroup"));
  const [committed] = await fake.clock.runFor(fake.cluster().admin.listGroupOffsets("g"));
  assert.is(committed?.offset, 1);
});

test("Cluster.close keeps its deadline, and destroy does not wait", async () => {
  for (const isAbrupt of [false, true]) {
    const fake = new FakeCluster();
    fake.addTopic("t", 1);
    const codes: string[] = [];
    const kafka = fake.cluster({ onWarning: ({ code }) => void codes.push(code) });
    fake.plan("Produce", "NOT_ENOUGH_REPLICAS", 1000);
    const sent = kafka.producer().send({ topic: "t", value: "v" });
    const failed = sent.catch((error: unknown) => error);
    if (isAbrupt) kafka.destroy();
    await fake.clock.runFor(kafka.close({ timeoutMs: 1000 }), 1001);
    assert.instance(await fake.clock.runFor(failed, 2000), ClusterClosed);
    assert.equal(codes, isAbrupt ? [] : ["ODRADEK_CLOSE_TIMEOUT"]);
  }
});

test.run();
