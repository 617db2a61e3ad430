// What a loop leaves behind that ends with a record or a batch in its hands, against a fake
// coordinator on a simulated network.

import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { RecordBatch } from "../consumer/records/record_batch.ts";
import { text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import type { GroupConsumer } from "./group_consumer.ts";

const test = suite("groups/ended_loops");

const letters = topic("t", { value: text });
type Letters = RecordBatch<string, string>;

class Bench {
  readonly fake = new FakeCluster();

  constructor(values: string) {
    this.fake.addTopic("t", 1);
    const records = [...values].map((value) => ({ value: new TextEncoder().encode(value) }));
    this.fake.log("t").append(buildBatch(records), 0);
  }

  run<T>(promise: Promise<T>): Promise<T> {
    return this.fake.clock.runFor(promise);
  }

  consumer(): GroupConsumer {
    return this.fake.cluster().consumer("g", { heartbeatMs: 500 });
  }

  /** The offset that the group has committed; undefined: none. */
  get committed(): number | undefined {
    return [...this.fake.group("g").offsets.values()][0];
  }

  /** The next batch, whose loop then ends as `end` says. */
  async take(
    consumer: GroupConsumer,
    end: (batch: Letters) => unknown = () => undefined,
  ): Promise<string> {
    const reading = async (): Promise<string> => {
      for await (const batch of consumer.batches(letters)) {
        await end(batch);
        return textOf(batch);
      }
      return "nothing";
    };
    return await this.run(reading());
  }
}

const textOf = (batch: Letters): string => [...batch].map(({ value }) => value).join("");
const fail = (): never => {
  throw new Error("no ink");
};

test("GroupConsumer.batches gives a batch again if the loop has ended with it", async () => {
  const b = new Bench("abc");
  const first = b.consumer();
  assert.is(await b.take(first), "abc");
  assert.is(await b.take(first, fail).catch((error: Error) => error.message), "no ink");
  assert.is(await b.take(first), "abc", "to another loop");
  await b.run(first.close());
  const second = b.consumer();
  assert.is(await b.take(second), "abc", "to another member");
  await b.run(second.close());
});

test("GroupConsumer.batches gives no record again that the program has committed", async () => {
  const b = new Bench("abcde");
  const first = b.consumer();
  await b.take(first, () => first.commit([{ topic: "t", partition: 0, offset: 2 }]));
  assert.is(await b.take(first), "cde");
  await b.run(first.close());
  assert.is(b.committed, 2);
  const second = b.consumer();
  assert.is(await b.take(second), "cde");
  await b.run(second.commit());
  await b.run(second.close());
  assert.is(b.committed, 5, "also if it commits after the loop");
});

test("GroupConsumer.close commits no batch on which the program still works", async () => {
  const b = new Bench("abc");
  const consumer = b.consumer();
  await b.run(consumer.batches(letters).next());
  await b.run(consumer.close());
  assert.is(b.committed ?? 0, 0);
});

test("GroupConsumer.batches counts the last batch as done if its signal ends it", async () => {
  const b = new Bench("abc");
  const consumer = b.consumer();
  const stop = new AbortController();
  const reading = async (): Promise<void> => {
    for await (const _batch of consumer.batches(letters, { signal: stop.signal })) stop.abort();
  };
  await b.run(reading());
  await b.run(consumer.close());
  assert.is(b.committed, 3);
});

test("a loop gets the partitions that the last one could not begin with", async () => {
  const b = new Bench("abc");
  const consumer = b.consumer();
  b.fake.plan("OffsetFetch", "COORDINATOR_LOAD_IN_PROGRESS", 1000);
  const ending = new AbortController();
  const reading = consumer.batches(letters, { signal: ending.signal }).next();
  await b.fake.clock.runUntil(b.fake.clock.monotonic() + 5000);
  ending.abort();
  assert.is((await b.run(reading)).done, true);
  b.fake.unplan();
  assert.is(await b.take(consumer), "abc");
  await b.run(consumer.close());
});

test.run();
