// Connections that have been idle are replaced, because the network may have dropped them silently.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FakeCluster } from "../testing/fake_cluster.ts";

const test = suite("cluster/idle");

for (const acks of [-1, 0] as const) {
  test(`a connection is replaced only after idleTimeoutMs, with acks ${acks}`, async () => {
    const fake = new FakeCluster();
    fake.addTopic("t", 1);
    const producer = fake.cluster({ idleTimeoutMs: 1000 }).producer({ acks });
    const sendAfter = async (ms: number): Promise<number> => {
      await fake.clock.runUntil(fake.clock.monotonic() + ms);
      await fake.clock.runFor(producer.send({ topic: "t", value: "v" }), 100);
      return fake.connectionCount;
    };
    for (let i = 0; i < 4; i++) assert.is(await sendAfter(900), 1);
    assert.is(await sendAfter(1100), 2);
  });
}

test("a connection that waits for a response is not idle", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const cluster = fake.cluster({ idleTimeoutMs: 1000 });
  const producer = cluster.producer();
  await fake.clock.runFor(producer.send({ topic: "t", value: "v" }));
  fake.frozen.add(1);
  producer.send({ topic: "t", value: "v" }).catch(() => undefined);
  await fake.clock.runUntil(fake.clock.monotonic() + 5000);
  assert.ok(cluster.currentLink(1));
  cluster.destroy();
});

test("an idleTimeoutMs that a new connection could not meet is rejected", () => {
  assert.throws(() => new FakeCluster().cluster({ idleTimeoutMs: 0 }), /expected a number >= 1000/);
});

test.run();
