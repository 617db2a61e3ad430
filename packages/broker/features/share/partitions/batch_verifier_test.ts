// A share group stops at a corrupt batch, and loses no delivery attempt there.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ShareBench, TOPIC_ID } from "../../../testing/share/share_bench.ts";

const test = suite("share groups and corrupt batches");

test("a group stops at a corrupt batch until it is repaired", async () => {
  const bench = await ShareBench.open();
  const { log } = bench.owned.find(TOPIC_ID);
  for (let i = 0; i < 2; i++) await bench.produce(2);
  const position = log.sizeBytes - 2;
  await bench.produce(2);
  const { content } = bench.owned.world.disk.tree.file(`${log.directory}/${"0".repeat(20)}.log`);
  const flip = () => content.set([(content[position] as number) ^ 1], position);
  flip();
  const member = bench.member("a");
  assert.is(await member.fetch(), "0-1");
  for (let i = 0; i < 10; i++) assert.is(await member.fetch(), "CORRUPT_MESSAGE");
  assert.equal([bench.damaged.length, bench.warnings.length], [1, 1]);
  assert.match(bench.warnings[0] as string, /workers.*t-0.*offset 2/);
  flip();
  assert.is(await member.fetch(), "2-5");
});

test("a fetch verifies a limited amount, and the next one continues", async () => {
  const bench = await ShareBench.open();
  for (let i = 0; i < 10; i++) await bench.produce([{ value: new Uint8Array(1_000_000) }]);
  const member = bench.member("a");
  assert.is(await member.fetch({ maxBytes: 50_000_000 }), "0-7");
  assert.is(await member.fetch({ maxBytes: 50_000_000 }), "8-9");
});

test.run();
