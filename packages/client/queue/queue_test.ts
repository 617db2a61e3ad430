// Invalid arguments of a queue, and a cluster without share groups.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import type { QueueRunOptions } from "./options.ts";

const test = suite("queue/queue");

const JOBS = topic("jobs");

async function failureOf(options: object): Promise<string> {
  const fake = new FakeCluster();
  fake.addTopic(JOBS.name, 1);
  const cluster = fake.cluster();
  const running = cluster.queue("q").run(JOBS, () => undefined, options as QueueRunOptions);
  return await fake.clock.runFor(running.then(String, ({ message }: Error) => message));
}

test("a broker without the share APIs fails the run with a remedy", async () => {
  assert.match(await failureOf({}), /does not support ShareFetch version 2.*Kafka 4.2 or later/);
});

test("invalid options are errors", async () => {
  assert.match(await failureOf({ order: "key" }), /Unknown option "order".*key.order.enable/);
  assert.match(await failureOf({ concurrency: 0 }), /Invalid concurrency 0/);
  assert.match(await failureOf({ deadLetters: "jobs" }), /other than those consumed/);
  assert.match(await failureOf({ signal: {} }), /Invalid signal/);
  const cluster = new FakeCluster().cluster();
  assert.throws(() => cluster.queue(""), /Invalid queue name ""/);
  assert.throws(() => cluster.queue("q", { rack: 1 as never }), /Invalid rack 1/);
});

test("a consumer's option points to the group config", async () => {
  assert.match(await failureOf({ fromBeginning: true }), /use the group config share.auto.offset/);
});

test.run();
