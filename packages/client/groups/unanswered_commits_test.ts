// A commit without a response can still reach the coordinator, after later ones.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConsumerBench, letters } from "../testing/consumer_bench.ts";
import type { GroupConsumer } from "./group_consumer.ts";

const test = suite("groups/unanswered_commits");

const LOOPS: Record<string, (consumer: GroupConsumer) => Promise<unknown>> = {
  run: (consumer) => consumer.run(letters, () => undefined),
  batches: (consumer) => Array.fromAsync(consumer.batches(letters), () => undefined),
};

/** Consumes and commits four records. The response to the commit of the first two may be lost. */
async function consumed(loop: string, { isLost = true, autoCommitMs = 1000 }) {
  const bench = new ConsumerBench();
  const consumer = bench.consumer({ autoCommitMs });
  bench.watch(LOOPS[loop]?.(consumer) ?? Promise.reject(new Error(loop)));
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
  return { bench, commitsWithin, close: () => bench.time(consumer.close()) };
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
}

test.run();
