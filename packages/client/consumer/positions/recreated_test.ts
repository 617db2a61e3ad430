// Consumers whose topic is deleted and made anew.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { ConsumerBench, letters } from "../../testing/consumer_bench.ts";
import { FakeCluster } from "../../testing/fake_cluster.ts";

const test = suite("consumer/recreated topic");
const orders = topic("orders", { value: text });

test("a consumer reads a topic that was made anew from its start", async () => {
  const fake = new FakeCluster({ nodes: 2 });
  fake.addTopic("orders", 1);
  fake.moveLeader("orders", 0, 2);
  const producer = fake.cluster().producer();
  const write = async (values: string): Promise<void> => {
    for (const value of values) await fake.clock.runFor(producer.send(orders, { value }));
  };
  const stop = new AbortController();
  const consumer = fake.cluster().consumer("billing");
  let read = "";
  const running = consumer.run(orders, ({ value }) => void (read += value), {
    signal: stop.signal,
  });
  await write("abc");
  await fake.clock.runUntil(fake.clock.monotonic() + 5000);
  assert.is(read, "abc");
  fake.addTopic("orders", 1);
  await fake.clock.runUntil(fake.clock.monotonic() + 5000);
  await write("DE");
  await fake.clock.runUntil(fake.clock.monotonic() + 400_000);
  assert.is(read, "abcDE");
  stop.abort();
  await fake.clock.runFor(running);
  await fake.clock.runFor(consumer.close());
});

for (const api of ["run", "read"]) {
  test(`${api} skips nothing of a recreated topic that is longer than its position`, async () => {
    const bench = new ConsumerBench();
    let read = "";
    const handle = ({ value }: { readonly value: string | null }): void => void (read += value);
    const readAll = async (): Promise<void> => {
      for await (const batch of bench.cluster.read(letters, { reset: "latest" }))
        [...batch].forEach(handle);
    };
    bench.watch(api === "run" ? bench.consumer().run(letters, handle) : readAll());
    bench.write("abc");
    await bench.pass(10_000);
    bench.fake.addTopic("t", 1);
    bench.write("DEFGH");
    await bench.pass(10_000);
    assert.equal([read, bench.failures], ["abcDEFGH", []]);
    assert.is(bench.messages("ODRADEK_OFFSET_RESET").length, 1);
  });
}

test('a recreated topic is an error with reset: "fail"', async () => {
  const bench = new ConsumerBench();
  const readAll = async (): Promise<void> => {
    for await (const batch of bench.cluster.read(letters, { reset: "fail" }))
      assert.is(batch.size, 3);
  };
  bench.watch(readAll());
  bench.write("abc");
  await bench.pass(10_000);
  bench.fake.addTopic("t", 1);
  bench.write("DEFGH");
  await bench.pass(10_000);
  assert.match(String(bench.failures), /t-0 at offset 3: the topic was deleted and recreated/);
});

test.run();
