// A commit without a response can still reach the coordinator, after later ones.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConsumerBench, letters } from "../testing/consumer_bench.ts";
import type { GroupConsumer } from "./group_consumer.ts";

const test = suite("groups/unanswered_commits");

type Loop = (consumer: GroupConsumer, delivered: unknown[]) => Promise<unknown>;

const LOOPS: Record<string, Loop> = {
  run: (consumer, delivered) => consumer.run(letters, ({ value }) => void delivered.push(value)),
  batches: async (consumer, delivered) => {
    for await (const records of consumer.batches(letters)) {
      delivered.push(...Array.from(records, ({ value }) => value));
    }
  },
};

/** Consumes and commits four records. The response to the commit of the first two may be lost. */
async function consumed(loop: string, { isLost = true, autoCommitMs = 1000 }) {
  const bench = new ConsumerBench();
  const consumer = bench.consumer({ autoCommitMs });
  const delivered: unknown[] = [];
  bench.watch(LOOPS[loop]?.(consumer, delivered) ?? Promise.reject(new Error(loop)));
  await bench.pass(5000);
  if (isLost) bench.fake.plan("OffsetCommit", "lose");
  bench.write("ab");
  await bench.pass(60_000);
  bench.write("cd");
  await bench.pass(5000);
  assert.is(bench.committed(), 4);
  const commitsWithin = async (ms: number): Promise<number> => {
    const from = bench.fake.asked.length;
    await bench.pass(ms);
    return bench.fake.asked.slice(from).filter((api) => api === "OffsetCommit").length;
  };
  return { bench, delivered, commitsWithin, close: () => bench.time(consumer.close()) };
}

for (const loop of Object.keys(LOOPS)) {
  test(`${loop} restores an idle partition after a late commit has set it back`, async () => {
    const { bench, close } = await consumed(loop, {});
    bench.group.offsets.set("t 0", 2);
    await bench.pass(3000);
    assert.equal([bench.committed(), bench.failures], [4, []]);
    await close();
  });

  test(`${loop} repeats a commit at most once a second, and only for five minutes`, async () => {
    const { commitsWithin, close } = await consumed(loop, { autoCommitMs: 100 });
    const count = await commitsWithin(10_000);
    assert.ok(count >= 5 && count <= 10, `${count}`);
    await commitsWithin(300_000);
    assert.is(await commitsWithin(10_000), 0);
    await close();
  });

  test(`${loop} repeats no commit while each has had a response`, async () => {
    const { commitsWithin, close } = await consumed(loop, { isLost: false });
    assert.is(await commitsWithin(10_000), 0);
    await close();
  });

  test(`${loop} stops repeating an offset when its topic is recreated`, async () => {
    const { bench, close } = await consumed(loop, {});
    bench.fake.addTopic("t", 1);
    await bench.pass(30_000);
    bench.group.offsets.clear();
    await bench.pass(10_000);
    assert.is.not(bench.committed(), 4);
    await close();
  });

  test(`${loop} delivers records while every repeated commit fails`, async () => {
    const { bench, delivered, close } = await consumed(loop, {});
    bench.fake.plan("OffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS", 1_000_000);
    await bench.pass(20_000);
    for (const letter of "efg") {
      bench.write(letter);
      await bench.pass(15_000);
    }
    assert.is(delivered.join(""), "abcdefg");
    bench.fake.unplan();
    await close();
  });

  test(`${loop} delivers and commits with an auto-commit interval of 0`, async () => {
    const { delivered, close } = await consumed(loop, { isLost: false, autoCommitMs: 0 });
    assert.is(delivered.join(""), "abcd");
    await close();
  });
}

test.run();
