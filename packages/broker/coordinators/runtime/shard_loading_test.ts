// What a coordinator reads of its partition when it begins, and from when on it tells what.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { appendOwn } from "../../replica/writing/append.ts";
import { add, now, shardBench, shardBenchOf } from "../../testing/shard_bench.ts";
import { batchOf, markerOf, openPartition, simulatedWorld, text } from "../../testing/world.ts";

const test = suite("coordinators/runtime/shard_loading");

test("Shard knows after a restart what was answered before", async () => {
  const first = await shardBench();
  await first.world.settle(first.ask(add("a", 4)));
  await first.world.settle(first.ask(add("timed b")));
  const { world } = first;
  const again = await shardBenchOf(world, first.partition);
  assert.equal([again.see("a"), again.see("timed b")], [4, 1]);
  await again.pass(1000);
  assert.is(again.see("timed b"), 2, "what is to be resumed is due again");
});

test("Shard serves while the high watermark has not reached what it has read", async () => {
  const world = simulatedWorld();
  const partition = await openPartition(world, { image: { replicas: [1, 2], isr: [1, 2] } });
  for (const amount of ["2", "3"]) {
    appendOwn(partition, batchOf([{ key: text("a"), value: text(amount) }]), { leaderEpoch: 0 });
  }
  const { ask, see, follow } = await shardBenchOf(world, partition);
  const looked = ask({ type: "look", name: "a" });
  assert.equal([see("a"), await now(looked)], [0, "waits"]);
  follow({ replicas: [1, 2], isr: [1] });
  assert.is(await world.settle(looked), 5);
  assert.is(see("a"), 5);
});

test("Shard.query tells what must be current when all that was read is committed", async () => {
  const world = simulatedWorld();
  const partition = await openPartition(world, { image: { replicas: [1, 2], isr: [1, 2] } });
  appendOwn(partition, batchOf([{ key: text("current a"), value: text("3") }]), { leaderEpoch: 0 });
  const { see, follow, ask } = await shardBenchOf(world, partition);
  assert.is(see("current a"), "COORDINATOR_LOAD_IN_PROGRESS");
  assert.is(see("a"), 0);
  follow({ replicas: [1, 2], isr: [1] });
  await world.clock.runUntil(world.clock.monotonic() + 10);
  assert.is(see("current a"), 3);
  follow({ replicas: [1, 2], isr: [1, 2] });
  void ask(add("current a"));
  await world.clock.runUntil(world.clock.monotonic() + 10);
  assert.is(see("current a"), 3, "its own decision was never returned");
});

test("Shard passes over records of a newer version, and counts ends of transactions", async () => {
  const world = simulatedWorld();
  const partition = await openPartition(world);
  appendOwn(partition, batchOf([{ key: text("?new"), value: text("?") }]), { leaderEpoch: 0 });
  appendOwn(partition, markerOf(7, "commit"), { leaderEpoch: 0 });
  appendOwn(partition, markerOf(8, "abort"), { leaderEpoch: 0 });
  const { see } = await shardBenchOf(world, partition);
  assert.equal([see("end of 7"), see("end of 8")], [1, -1]);
});

test("Shard does not serve what it cannot read", async () => {
  const world = simulatedWorld();
  const partition = await openPartition(world);
  appendOwn(partition, batchOf([{ key: text("a"), value: text("none") }]), { leaderEpoch: 0 });
  const { ask, see, warnings } = await shardBenchOf(world, partition);
  assert.equal([await ask(add("a")), see("a")], ["NOT_COORDINATOR", "NOT_COORDINATOR"]);
  assert.match(warnings[0] ?? "", /^Cannot load t-0: The amount of a is none/);
});

test("Shard reports a failed load, and retries until the log can be read", async () => {
  const world = simulatedWorld();
  const partition = await openPartition(world);
  appendOwn(partition, batchOf([{ key: text("a"), value: text("3") }]), { leaderEpoch: 0 });
  const { log } = partition;
  const { read } = log;
  log.read = () => {
    throw new Fault("process", "Cannot map the segment: no memory left");
  };
  const { see, pass, faults } = await shardBenchOf(world, partition);
  await pass(3500);
  assert.equal([see("a"), faults.length], ["NOT_COORDINATOR", 3]);
  log.read = read;
  await pass(4000);
  assert.is(see("a"), 3);
});

test("Shard reports a failed append", async () => {
  const { world, ask, faults } = await shardBench();
  world.disk.isFull = true;
  await world.settle(ask(add("a")));
  assert.equal(
    faults.map(({ kind }) => kind),
    ["disk full"],
  );
});

test.run();
