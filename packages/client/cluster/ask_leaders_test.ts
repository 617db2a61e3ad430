// Requests to the leaders of many topics.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { BrokerRefused } from "../refused.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { askLeaders } from "./ask_leaders.ts";

test("the number of Metadata requests does not grow with the number of topics", async () => {
  const fake = new FakeCluster();
  const items = Array.from({ length: 40 }, (_, i) => ({ topic: `t${i}`, partition: 0 }));
  for (const { topic } of items.slice(10)) fake.addTopic(topic, 1);
  const cluster = fake.cluster();
  const results = await fake.clock.runFor(
    askLeaders(cluster, items, (_, some) => Promise.resolve(new Map(some.map((one) => [one, 1])))),
  );
  assert.equal(
    items.map((one) => results.get(one) instanceof BrokerRefused),
    items.map((_, i) => i < 10),
  );
  assert.ok(fake.asked.length <= 6, `${fake.asked.length}`);
  cluster.destroy();
});

test.run();
