// A share group stops at a corrupt batch, and loses no delivery attempt there.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ShareBench, TOPIC_ID } from "../../../testing/share/share_bench.ts";

const test = suite("share groups and corrupt batches");

/** Six batches of two records. `flip` changes a bit in the second one. */
async function benchOfSixBatches() {
  const bench = await ShareBench.open();
  const { log } = bench.owned.find(TOPIC_ID);
  for (let i = 0; i < 6; i++) await bench.produce(2);
  const { content } = bench.owned.world.disk.tree.file(`${log.directory}/${"0".repeat(20)}.log`);
  const start = log.sizeBytes / 6;
  const flip = (byte: number, mask: number) =>
    content.set([(content[start + byte] as number) ^ mask], start + byte);
  return { bench, flip, member: bench.member("a") };
}

test("a group stops at a corrupt batch until it is repaired", async () => {
  const { bench, flip, member } = await benchOfSixBatches();
  flip(70, 1);
  assert.is(await member.fetch(), "0-1");
  for (let i = 0; i < 10; i++) assert.is(await member.fetch(), "CORRUPT_MESSAGE");
  assert.equal([bench.damaged.length, bench.warnings.length], [1, 1]);
  assert.match(bench.warnings[0] as string, /workers.*t-0.*offset 2/);
  await member.acknowledge("accept 0-1");
  await bench.settle(sleep(bench.owned.world.clock, 60_000));
  assert.is(await member.fetch(), "CORRUPT_MESSAGE");
  assert.equal(bench.damaged, [2, 2], "the scrubber may have had to skip the segment");
  flip(70, 1);
  assert.is(await member.fetch(), "2-11");
});

test("no flipped bit of a header makes a group skip or acquire the batch", async () => {
  // Bytes 12 to 15 are the leader epoch, which does not affect the delivery.
  const bytes = Array.from({ length: 61 }, (_, i) => i).filter((i) => i < 12 || i > 15);
  for (const byte of bytes) {
    for (const mask of [0x01, 0x02, 0x04, 0x80]) {
      const { bench, flip, member } = await benchOfSixBatches();
      flip(byte, mask);
      const fetch = () => member.fetch({ maxRecords: 2 });
      const results = [await fetch(), await fetch(), await fetch()].filter((one) => one !== "0-1");
      const where = `byte ${byte}, mask ${mask}`;
      assert.equal(new Set(results), new Set(["CORRUPT_MESSAGE"]), `${where}: ${results}`);
      assert.is(bench.damaged.length, 1, where);
    }
  }
});

test("a redelivery verifies its batch again", async () => {
  const { flip, member } = await benchOfSixBatches();
  assert.is(await member.fetch({ maxRecords: 4 }), "0-3");
  await member.acknowledge("release 2-3");
  flip(70, 1);
  assert.is(await member.fetch({ maxRecords: 2 }), "CORRUPT_MESSAGE");
});

test("a fetch verifies a limited amount, and the next one continues", async () => {
  const bench = await ShareBench.open();
  for (let i = 0; i < 10; i++) await bench.produce([{ value: new Uint8Array(1_000_000) }]);
  const member = bench.member("a");
  assert.is(await member.fetch({ maxBytes: 50_000_000 }), "0-7");
  assert.is(await member.fetch({ maxBytes: 50_000_000 }), "8-9");
});

for (const where of ["a segment", "an index entry"]) {
  test(`a lowered base offset at the start of ${where} is no compaction gap`, async () => {
    const bench = await ShareBench.open();
    const { log } = bench.owned.find(TOPIC_ID);
    const member = bench.member("a");
    const produce = () => bench.produce([{ value: new Uint8Array(5000) }]);
    await produce();
    assert.is(await member.fetch(), "0");
    if (where === "a segment") await bench.settle(log.roll());
    const { file, sizeBytes } = log.segments.at(-1) as (typeof log.segments)[number];
    await produce();
    await produce();
    bench.owned.world.disk.tree.file(file.path).content.set([0], sizeBytes + 7);
    assert.is(await member.fetch(), "CORRUPT_MESSAGE");
  });
}

test("a damaged header behind the group's position does not stop it", async () => {
  const bench = await ShareBench.open();
  const member = bench.member("a");
  for (let i = 0; i < 2; i++) await bench.produce([{ value: new Uint8Array(50_000) }]);
  assert.is(await member.fetch(), "0-1");
  const { directory, sizeBytes } = bench.owned.find(TOPIC_ID).log;
  await bench.produce(1);
  const { content } = bench.owned.world.disk.tree.file(`${directory}/${"0".repeat(20)}.log`);
  content.set([64], sizeBytes / 2 + 8);
  await bench.settle(sleep(bench.owned.world.clock, 2000));
  assert.is(await member.fetch(), "2");
});

test.run();
