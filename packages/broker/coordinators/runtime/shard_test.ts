// One coordinator over a simulated clock and disk: what is answered when, what falls due, and what
// is left after appends have failed.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { appendOwn } from "../../replica/writing/append.ts";
import { add, now, shardBench } from "../../testing/shard_bench.ts";
import { CHORES_MS } from "../../testing/tally_fold.ts";
import { batchOf, text } from "../../testing/world.ts";

const test = suite("coordinators/runtime/shard");

test("Shard.ask answers what is committed, and the next decision sees it before", async () => {
  const { ask, see, world } = await shardBench();
  const both = [ask(add("a", 2)), ask(add("a", 3))];
  assert.is(see("a"), 0, "nothing is written yet");
  assert.equal(await world.settle(Promise.all(both)), [2, 5]);
  assert.is(see("a"), 5);
});

test("Shard.ask writes what comes in one turn as one batch", async () => {
  const { ask, partition, world } = await shardBench();
  await world.settle(Promise.all(["a", "b", "c"].map((name) => ask(add(name)))));
  assert.is(partition.log.endOffset, 3);
  const { lease } = await world.settle(
    partition.log.read({ offset: 0, upTo: 3, bytesMax: 1 << 20, minOneBatch: true }),
  );
  const view = new DataView(lease?.bytes.buffer as ArrayBuffer, lease?.bytes.byteOffset);
  assert.is(view.getInt32(23), 2, "the last offset delta of the first batch");
  lease?.release();
});

test("Shard.ask refuses what the fold refuses, and nothing has happened", async () => {
  const { ask, partition, see } = await shardBench();
  assert.is(await ask({ type: "refuse" }), "INVALID_REQUEST");
  assert.is(partition.log.endOffset, 0);
  assert.is(see("a"), 0);
});

test("Shard.ask holds replies back, also those without records, until commit", async () => {
  const { ask, see, follow, pass, world } = await shardBench();
  follow({ replicas: [1, 2], isr: [1, 2] });
  const written = ask(add("a"));
  const looked = ask({ type: "look", name: "a" });
  await pass(1000);
  assert.equal([await now(written), await now(looked), see("a")], ["waits", "waits", 0]);
  follow({ replicas: [1, 2], isr: [1] });
  assert.equal(await world.settle(Promise.all([written, looked])), [1, 1]);
  assert.is(see("a"), 1);
});

test("Shard.ask lets callers go after a while, and what they asked for may still be", async () => {
  const { ask, see, follow, pass, world } = await shardBench();
  follow({ replicas: [1, 2], isr: [1, 2] });
  const written = ask(add("a"));
  await pass(4999);
  assert.is(await now(written), "waits");
  await pass(1);
  assert.is(await now(written), "COORDINATOR_NOT_AVAILABLE");
  const second = ask(add("a"));
  follow({ replicas: [1, 2], isr: [1] });
  assert.is(await world.settle(second), 2);
  assert.is(see("a"), 2);
});

test("Shard.ask answers a caller who waits for another's decision", async () => {
  const { ask, world } = await shardBench();
  const waiting = ask({ type: "wait", name: "w" });
  assert.is(await now(waiting), "waits");
  assert.is(await world.settle(ask({ type: "release", name: "w" })), -1);
  assert.is(await world.settle(waiting), -1);
});

test("Shard.ask refuses at once where the log would: then nothing has happened", async () => {
  const { ask, see, follow, warnings, world } = await shardBench({
    settings: { "min.insync.replicas": "2" },
  });
  follow({ replicas: [1, 2], isr: [1] });
  assert.is(await ask(add("a")), "COORDINATOR_NOT_AVAILABLE");
  follow({ replicas: [1], isr: [1] });
  assert.is(await world.settle(ask(add("a"))), 1);
  assert.equal([see("a"), warnings], [1, []]);
});

test("Shard.ask refuses records that no batch can hold", async () => {
  const settings = { "max.message.bytes": "200" };
  const { ask, see, world, shard } = await shardBench({ settings });
  assert.is(await ask(add("n".repeat(200))), "UNKNOWN_SERVER_ERROR");
  const message = await shard.ask(add("n".repeat(200))).catch(String);
  assert.match(`${message}`, /exceed the limit of \d+ bytes .* max\.message\.bytes/);
  assert.is(await world.settle(ask(add("a"))), 1);
  assert.is(see("n".repeat(200)), 0);
});

test("Shard.ask spreads records over batches that may stand alone", async () => {
  const { ask, see, partition, world } = await shardBench({
    settings: { "max.message.bytes": "200" },
  });
  const names = Array.from({ length: 20 }, (_, i) => `name ${i}`);
  assert.is(await world.settle(ask({ type: "spread", names })), 1);
  assert.is(partition.log.endOffset, 20);
  assert.is(see("name 19"), 1);
});

test("Shard drops what it decided when an append fails, and reads what is there", async () => {
  const { ask, see, pass, warnings, world } = await shardBench();
  await world.settle(ask(add("a")));
  world.disk.isFull = true;
  const lost = [ask(add("a")), ask(add("b")), ask({ type: "wait", name: "w" })];
  assert.equal(await world.settle(Promise.all(lost)), [
    "NOT_COORDINATOR",
    "NOT_COORDINATOR",
    "NOT_COORDINATOR",
  ]);
  assert.is(see("a"), "COORDINATOR_LOAD_IN_PROGRESS");
  assert.match(warnings[0] ?? "", /^Cannot write to t-0: /);
  world.disk.isFull = false;
  await pass(1100);
  assert.equal([see("a"), see("b")], [1, 0]);
  assert.is(await world.settle(ask(add("a"))), 2);
});

test("Shard decides nothing on what it has dropped in the middle of a decision", async () => {
  const { ask, see, pass, partition, warnings, world } = await shardBench({
    settings: { "max.message.bytes": "200" },
  });
  world.disk.isFull = true;
  const names = Array.from({ length: 20 }, (_, i) => `name ${i}`);
  assert.is(await world.settle(ask({ type: "spread", names })), "NOT_COORDINATOR");
  world.disk.isFull = false;
  await pass(1100);
  assert.is(warnings.length, 1, "the rest was not written");
  assert.equal([see("name 0"), see("name 19"), partition.log.endOffset], [0, 0, 0]);
  assert.is(await world.settle(ask(add("name 0"))), 1);
});

// Ends of transactions have a way in of their own. Nothing else may be written past a coordinator.
test("Shard reads its partition again when another writer has appended past it", async () => {
  const { ask, see, pass, partition, warnings, world } = await shardBench();
  await world.settle(ask(add("a")));
  appendOwn(partition, batchOf([{ key: text("b"), value: text("7") }]), {
    leaderEpoch: partition.leaderEpoch,
  });
  assert.is(await world.settle(ask(add("a"))), "NOT_COORDINATOR");
  assert.match(warnings[0] ?? "", /written to by something other than its coordinator/);
  await pass(1100);
  assert.equal([see("a"), see("b")], [2, 7], "both appends are in the log");
});

test("Shard.close lets everybody go, and nothing that it had timed happens", async () => {
  const { ask, see, shard, pass, partition, world } = await shardBench();
  await world.settle(ask({ type: "later", name: "late", afterMs: 1000 }));
  const waiting = ask({ type: "wait", name: "w" });
  shard.close();
  assert.is(await now(waiting), "NOT_COORDINATOR");
  assert.equal([await ask(add("a")), see("a")], ["NOT_COORDINATOR", "NOT_COORDINATOR"]);
  await pass(CHORES_MS);
  assert.is(partition.log.endOffset, 0);
});

test("Shard writes nothing in an epoch that is over", async () => {
  const { ask, shard, follow, world } = await shardBench();
  follow({ leaderEpoch: 1 });
  assert.is(await ask(add("a")), "NOT_COORDINATOR");
  shard.lead(1);
  assert.is(await world.settle(ask(add("a"))), 1);
});

test("Shard carries out what is due, and tries again while it cannot be written", async () => {
  const { ask, see, follow, pass, world } = await shardBench({
    settings: { "min.insync.replicas": "2" },
    image: { replicas: [1, 2], isr: [1] },
  });
  await world.settle(ask({ type: "later", name: "late", afterMs: 1000 }));
  await pass(5000);
  assert.is(see("late"), 0);
  follow({ replicas: [1], isr: [1] });
  await pass(500);
  assert.is(see("late"), 1);
  await pass(5000);
  assert.is(see("late"), 1, "once");
});

test("Shard does its chores again and again, as often as is set now", async () => {
  const { see, pass, configure } = await shardBench();
  await pass(CHORES_MS * 2 + 100);
  assert.is(see("chores"), 2);
  configure({ choresMs: 1000 });
  await pass(CHORES_MS + 2000);
  assert.is(see("chores"), 5);
});

test("Shard decides by the settings and the metadata of the moment", async () => {
  const { ask, learn, configure, world } = await shardBench();
  assert.is(await world.settle(ask({ type: "countTopics" })), 0);
  learn("a", "b");
  assert.is(await world.settle(ask({ type: "countTopics" })), 2);
  assert.is(await ask(add("a", 101)), "INVALID_REQUEST");
  configure({ decisions: { amountMax: 101 } });
  assert.is(await world.settle(ask(add("a", 101))), 101);
});

test("Shard decides what follows from changed metadata, also if it cannot write yet", async () => {
  const { see, learn, follow, pass } = await shardBench({
    settings: { "min.insync.replicas": "2" },
  });
  learn("a");
  await pass(10);
  follow({ replicas: [1, 2], isr: [1] });
  learn("b");
  await pass(2000);
  assert.equal([see("with a"), see("without a"), see("with b")], [1, 0, 0]);
  learn("b", "c");
  follow({ replicas: [1], isr: [1] });
  await pass(1000);
  const names = ["with a", "without a", "with b", "with c", "without b"];
  assert.equal(names.map(see), [1, 1, 1, 1, 0]);
});

test("Shard decides again what follows from changes if an append has failed", async () => {
  const { ask, see, learn, pass, world } = await shardBench();
  learn("a");
  await pass(10);
  world.disk.isFull = true;
  learn("a", "b");
  assert.is(await world.settle(ask(add("x"))), "NOT_COORDINATOR");
  learn("b");
  world.disk.isFull = false;
  await pass(1100);
  assert.equal(["with a", "without a", "with b"].map(see), [1, 1, 1]);
});

test.run();
