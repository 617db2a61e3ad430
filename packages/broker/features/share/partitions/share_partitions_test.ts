// Share partitions under faults and races, which the scenarios against Kafka cannot provoke.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { appendOwn } from "../../../replica/writing/append.ts";
import { deleteRecordsBefore } from "../../../replica/writing/removal.ts";
import {
  FIRST_PARTITION,
  ShareBench,
  summaryOf,
  TOPIC_ID,
} from "../../../testing/share/share_bench.ts";
import { markerOf } from "../../../testing/world.ts";
import { CONCURRENT_CHECKS_MAX } from "./idle_checks.ts";

const test = suite("partitions/share/share_partitions");

const WAIT = { maxWaitMs: 20_000 };
const ONE = { maxRecords: 1, shareAcquireMode: 1 };
const LOCK_MS = 30_000;
const DEAD_LETTERS = {
  topic: "dlq.t",
  copiesRecord: false,
  requiredPrefix: "",
  createsTopic: true,
};

/** A batch of records, of which a member has acquired all. */
async function acquired(count: number, settings: Parameters<typeof ShareBench.open>[0] = {}) {
  const bench = await ShareBench.open(settings);
  await bench.produce(count);
  const a = bench.member("a");
  assert.is(await a.fetch(), `0-${count - 1}`);
  return { bench, a, b: bench.member("b") };
}

test("the acknowledgements of a turn share a write, and so do those during a write", async () => {
  const bench = await ShareBench.open();
  await bench.produce(6);
  const members = ["a", "b", "c", "d", "e", "f"].map((id) => bench.member(id));
  for (const member of members) await member.fetch(ONE);
  const accept = (i: number) => members[i]?.sendAcknowledge(`accept ${i}`);
  bench.store.pause();
  const results = [0, 1, 2].map(accept);
  for (const i of [3, 4, 5]) {
    await bench.pass(1);
    results.push(accept(i));
  }
  await bench.pass(1);
  bench.store.resume();
  assert.equal(await bench.settle(Promise.all(results)), Array(6).fill("NONE"));
  const offsets = bench.store.writes.map((one) => one.stateBatches.map((b) => b.firstOffset));
  assert.equal(offsets, [
    [0, 1, 2],
    [3, 4, 5],
  ]);
});

test("during a write, records are not fetched or acknowledged, and do not expire", async () => {
  const { bench, a, b } = await acquired(2);
  bench.store.pause();
  const releasing = a.sendAcknowledge("release 0, accept 1");
  await bench.pass(2 * LOCK_MS);
  assert.is(await b.fetch(), "");
  assert.is(await a.acknowledge("accept 0"), "INVALID_RECORD_STATE");
  // The member must be able to renew its other locks, but the write continues.
  assert.is(await bench.settle(releasing), "COORDINATOR_NOT_AVAILABLE");
  bench.store.resume();
  assert.is(await b.fetch(WAIT), "0x2");
});

test("after a failed write the member keeps its locks, and they expire uncounted", async () => {
  const { bench, a, b } = await acquired(2);
  bench.store.error = "COORDINATOR_NOT_AVAILABLE";
  assert.is(await a.acknowledge("accept 0-1"), "COORDINATOR_NOT_AVAILABLE");
  assert.is(await b.fetch(), "");
  bench.store.error = undefined;
  assert.is(await a.acknowledge("accept 0"), "NONE");
  await bench.pass(LOCK_MS + 1);
  assert.is(await b.fetch(), "1");
  await bench.pass(LOCK_MS + 1);
  assert.is(await b.fetch(), "1x2");
});

test("an expired lock is stored when the coordinator is back, without a busy loop", async () => {
  const { bench, b } = await acquired(2);
  bench.store.error = "COORDINATOR_NOT_AVAILABLE";
  await bench.pass(LOCK_MS + 10_500);
  assert.is(bench.store.writes.length, 11);
  assert.not(bench.shares.isMovable(bench.owned.find(TOPIC_ID)));
  bench.store.error = undefined;
  assert.is(await b.fetch(WAIT), "0-1x2");
  assert.ok(bench.shares.isMovable(bench.owned.find(TOPIC_ID)));
});

test("a fetch reports a failed load, and the next one loads again", async () => {
  const bench = await ShareBench.open();
  await bench.produce(1);
  const a = bench.member("a");
  bench.store.error = "COORDINATOR_NOT_AVAILABLE";
  assert.is(await a.fetch(), "COORDINATOR_NOT_AVAILABLE");
  bench.store.error = "FENCED_LEADER_EPOCH";
  assert.is(await a.fetch(), "NOT_LEADER_OR_FOLLOWER");
  bench.store.error = undefined;
  assert.is(await a.fetch(), "0");
});

test("a hanging load delays only the first fetch, and its end wakes a waiting one", async () => {
  const bench = await ShareBench.open();
  await bench.produce(1);
  const a = bench.member("a");
  bench.store.pause();
  const startMs = bench.nowMs;
  assert.equal([await a.fetch(), await a.fetch(), bench.nowMs - startMs], ["", "", 500]);
  const waiting = a.send(WAIT);
  await bench.pass(1000);
  bench.store.resume();
  assert.is(summaryOf(await bench.settle(waiting)), "0");
});

test("the start offset of `latest` is stored before the first response", async () => {
  const bench = await ShareBench.open();
  bench.store.initialize(FIRST_PARTITION, { startOffset: -1 });
  await bench.produce(3);
  const a = bench.member("a");
  assert.is(await a.fetch(), "");
  await a.disconnect();
  await bench.produce(2);
  assert.is(await bench.member("b").fetch(), "3-4");
});

test("`by_duration` starts at the first recent record, or at the end", async () => {
  for (const [durationMs, expected] of [
    [60_000, "2-4 5"],
    [1000, "5"],
  ] as const) {
    const bench = await ShareBench.open({ offsetReset: { strategy: "by_duration", durationMs } });
    bench.store.initialize(FIRST_PARTITION, { startOffset: -1 });
    const nowMs = bench.owned.world.clock.now();
    const aged = (ageMs: number) => ({ value: null, timestamp: nowMs - ageMs });
    await bench.produce([90_000, 80_000, 30_000, 20_000, 10_000].map(aged));
    const a = bench.member("a");
    const first = await a.fetch();
    await bench.produce(1);
    assert.is(`${first} ${await a.fetch()}`.trim(), expected);
  }
});

test("a new leader waits for its high watermark before it applies `latest`", async () => {
  const bench = await ShareBench.open();
  bench.store.initialize(FIRST_PARTITION, { startOffset: -1 });
  await bench.follow({ replicas: [1, 2], leaderEpoch: 1 });
  await bench.produce(3);
  await bench.follow({ replicas: [1, 2], leaderEpoch: 3 });
  assert.is(await bench.member("a").fetch(), "");
  assert.is(bench.store.get(FIRST_PARTITION)?.startOffset, -1);
  await bench.follow({ replicas: [1, 2], isr: [1], leaderEpoch: 3 });
  await bench.pass(1);
  assert.is(bench.store.get(FIRST_PARTITION)?.startOffset, 3);
});

test("waiting fetches and acknowledgements end when the leader changes (KAFKA-19567)", async () => {
  const { bench, a, b } = await acquired(2);
  const waiting = b.send(WAIT);
  await bench.pass(1);
  bench.store.pause();
  const accepting = a.sendAcknowledge("accept 0");
  await bench.pass(1);
  const startMs = bench.nowMs;
  await bench.follow({ replicas: [1, 2], leader: 2, leaderEpoch: 1 });
  const { responses, nodeEndpoints } = await bench.settle(waiting);
  assert.equal(responses[0]?.partitions[0]?.currentLeader, { leaderId: 2, leaderEpoch: 1 });
  assert.equal(nodeEndpoints, [{ nodeId: 2, host: "b2", port: 9092, rack: null }]);
  assert.is(await bench.settle(accepting), "NOT_LEADER_OR_FOLLOWER");
  assert.ok(bench.nowMs - startMs < 100);
  assert.ok(bench.owned.find(TOPIC_ID).isQuiescent);
});

test("locks survive the next leader epoch, but not a later one", async () => {
  const { bench, a, b } = await acquired(3);
  await bench.follow({ leaderEpoch: 1 });
  assert.is(await a.acknowledge("accept 0"), "NONE");
  assert.is(await b.fetch(), "");
  await bench.follow({ leaderEpoch: 3 });
  assert.is(await b.fetch({ maxWaitMs: 5000 }), "1-2");
});

test("a fenced write drops the share partition, and the next fetch loads the reset", async () => {
  const { bench, a } = await acquired(3);
  bench.store.initialize(FIRST_PARTITION, { stateEpoch: 2, startOffset: 2 });
  assert.is(await a.acknowledge("accept 0"), "NOT_LEADER_OR_FOLLOWER");
  assert.is(await a.fetch(), "2");
});

test("a new member notices a reset while a dead member's session keeps the old state", async () => {
  // With the same epoch, the group was deleted and created again.
  for (const stateEpoch of [2, 1]) {
    const { bench, a, b } = await acquired(3);
    await a.acknowledge("accept 0");
    await a.acknowledge("accept 1-2");
    bench.store.initialize(FIRST_PARTITION, { stateEpoch, startOffset: 0 });
    assert.is(await b.fetch(WAIT), "0-2");
  }
});

test("a new member notices a recreated group, whose state epoch is the same", async () => {
  const { bench, a, b } = await acquired(3);
  await a.acknowledge("accept 0-2");
  bench.store.initialize(FIRST_PARTITION);
  assert.is(await b.fetch(WAIT), "0-2");
});

test("an idle share partition notices a recreated group, although no member is new", async () => {
  const { bench, a } = await acquired(3);
  await a.acknowledge("accept 0-2");
  bench.store.initialize(FIRST_PARTITION);
  const fetched = [];
  for (let minute = 0; minute < 5; minute++) {
    await bench.pass(55_000);
    fetched.push(await a.fetch({ maxWaitMs: 1000 }));
  }
  assert.ok(fetched.includes("0-2"), fetched.join());
});

test("idle share partitions verify their state a limited number at a time", async () => {
  const partitions = Array.from({ length: CONCURRENT_CHECKS_MAX + 44 }, (_, i) => i);
  const bench = await ShareBench.open({}, partitions.length);
  const a = bench.member("a", partitions);
  await a.fetch({ maxWaitMs: 1000 });
  const read = bench.store.read.bind(bench.store);
  const verified: number[] = [];
  bench.store.read = (call) => {
    verified.push(call.partition);
    return read(call);
  };
  bench.store.pause();
  await bench.pass(125_000);
  assert.is(verified.length, CONCURRENT_CHECKS_MAX);
  bench.store.resume();
  await bench.pass(1000);
  assert.equal(verified, partitions);
});

test("a late dead letter does not move the start offset of a recreated group", async () => {
  const bench = await ShareBench.open({ deadLetters: DEAD_LETTERS });
  const a = bench.member("a");
  await bench.produce(3);
  assert.is(await a.fetch(WAIT), "0-2");
  await a.acknowledge("accept 0-1, reject 2");
  await a.disconnect();
  await bench.pass(60_000);
  bench.store.initialize(FIRST_PARTITION);
  bench.deadLetters[0]?.finish();
  await bench.pass(10);
  assert.is(await bench.member("b").fetch(WAIT), "0-2");
});

test("each record wakes one waiting fetch, in the order of their arrival", async () => {
  const bench = await ShareBench.open();
  const members = Array.from({ length: 20 }, (_, i) => bench.member(`m${i}`));
  for (const member of members) await member.fetch();
  const waiting = members.map((member) => member.send({ ...WAIT, ...ONE }).then(summaryOf));
  await bench.pass(1);
  let attempts = 0;
  const acquire = bench.shares.acquire.bind(bench.shares);
  bench.shares.acquire = (...call) => {
    attempts++;
    return acquire(...call);
  };
  await bench.produce(3);
  assert.equal(await bench.settle(Promise.all(waiting.slice(0, 3))), ["0", "1", "2"]);
  await bench.pass(10);
  assert.is(attempts, 3);
  await bench.settle(Promise.all(waiting));
});

test("finished fetches and ended sessions leave nothing behind (KAFKA-19389)", async () => {
  const { bench, a, b } = await acquired(2);
  await b.fetch({ maxWaitMs: 100 });
  const abandoned = b.send(WAIT);
  await bench.pass(1);
  await b.disconnect();
  await bench.settle(abandoned);
  await a.disconnect();
  await bench.pass(1);
  assert.is(bench.owned.find(TOPIC_ID).waiters.size, 0);
  assert.is(bench.shares.totals().waitingShareFetches, 0);
  assert.equal(bench.sessions.totals(), { shareSessions: 0, shareSessionPartitions: 0 });
});

test("a share partition leaves memory when its only member has stopped fetching", async () => {
  const { bench } = await acquired(2);
  await bench.pass(300_000);
  assert.is(bench.owned.find(TOPIC_ID).waiters.size, 0);
  assert.is(await bench.member("b").fetch(), "0-1x2");
});

test("records acquired for a connection that has ended are not counted as delivered", async () => {
  const { bench, a, b } = await acquired(2);
  await bench.produce(2);
  const arrived = Promise.withResolvers<void>();
  const acquire = bench.shares.acquire.bind(bench.shares);
  bench.shares.acquire = (...call) => arrived.promise.then(() => acquire(...call));
  const late = b.send();
  await bench.pass(1);
  await b.disconnect();
  arrived.resolve();
  assert.is(summaryOf(await bench.settle(late)), "");
  assert.is(await a.fetch(), "2-3");
});

test("a read that fails locks nothing", async () => {
  const { bench, a } = await acquired(2);
  await bench.produce(2);
  const { log } = bench.owned.find(TOPIC_ID);
  const { withBatches } = log;
  log.withBatches = () => Promise.reject(new Fault("corrupt", "No batch starts there"));
  assert.is(await a.fetch(), "CORRUPT_MESSAGE");
  log.withBatches = withBatches;
  assert.is(await a.fetch(), "2-3");
});

test("locked records do not wait for the slow read of another partition", async () => {
  const bench = await ShareBench.open({}, 2);
  const a = bench.member("a", [0, 1]);
  await a.fetch();
  await a.fetch();
  for (const partition of [0, 1]) await bench.produce(1, { partition });
  bench.owned.find(TOPIC_ID, 1).log.withBatches = () => new Promise<void>(() => undefined);
  assert.is(await a.fetch(), "0");
});

test("a huge batch is cut, so that its stored ranges fit in a snapshot", async () => {
  const bench = await ShareBench.open();
  await bench.produce(40_000);
  const a = bench.member("a");
  assert.is(await a.fetch({ maxRecords: 40_000 }), "0-1999");
  assert.is(await a.fetch({ maxRecords: 40_000, acks: "accept 0-1999" }), "2000-3999");
});

test("a re-created group is noticed even before the first write", async () => {
  const bench = await ShareBench.open();
  await bench.produce(3);
  bench.store.initialize(FIRST_PARTITION, { startOffset: 3 });
  await bench.member("a").fetch();
  bench.store.initialize(FIRST_PARTITION, { startOffset: 0 });
  assert.is(await bench.member("b").fetch(WAIT), "0-2");
});

test("a move carries locks with their remaining time, and delivery counts", async () => {
  const { bench, a, b } = await acquired(3);
  await a.acknowledge("release 0");
  await bench.pass(LOCK_MS - 1000);
  const { partitions } = bench.owned;
  const shares = structuredClone(bench.shares.handOver(bench.owned.find(TOPIC_ID)));
  partitions.adopt(partitions.release(bench.owned.find(TOPIC_ID)) as never);
  bench.shares.adopt(bench.owned.find(TOPIC_ID), shares);
  assert.is(await a.acknowledge("accept 1"), "NONE");
  assert.is(await b.fetch(), "0x2");
  await bench.pass(1001);
  assert.is(await b.fetch(), "2x2");
});

test("a shutdown does not count the running delivery", async () => {
  const { bench, a } = await acquired(2);
  bench.shares.close();
  await a.disconnect();
  assert.equal(bench.store.writes, []);
});

test("a deleted record stays Archiving until its dead letter is written", async () => {
  const { bench, a } = await acquired(4, { deadLetters: DEAD_LETTERS });
  assert.is(await a.acknowledge("accept 0, reject 1"), "NONE");
  deleteRecordsBefore(bench.owned.find(TOPIC_ID), 4);
  await a.acknowledge("release 2-3");
  assert.is(await a.fetch(), "");
  await bench.follow({ leaderEpoch: 2 });
  await a.fetch({ maxWaitMs: 5000 });
  const ranges = bench.deadLetters.map((one) => [one.firstOffset, one.lastOffset, one.cause]);
  assert.equal(ranges, Array(2).fill([1, 1, "rejected"]));
  bench.deadLetters[1]?.finish();
  await bench.produce(1);
  assert.is(await a.fetch(), "4");
  await bench.pass(1);
  await a.acknowledge("accept 4");
  assert.is(bench.store.get(FIRST_PARTITION)?.startOffset, 4);
});

test("a long aborted transaction is skipped within one fetch of a single record", async () => {
  const bench = await ShareBench.open({ isReadCommitted: true });
  const producer = { producerId: 7, producerEpoch: 0, isTransactional: true };
  for (let i = 0; i < 100; i++) await bench.produce(500, { ...producer, baseSequence: 500 * i });
  await bench.settle(
    appendOwn(bench.owned.find(TOPIC_ID), markerOf(7, "abort"), { leaderEpoch: 0 }),
  );
  assert.is(await bench.member("a").fetch(ONE), "50000");
});

test("the state in memory does not depend on the backlog or on the records consumed", async () => {
  const bench = await ShareBench.open();
  for (let i = 0; i < 40; i++) await bench.produce(500);
  const a = bench.member("a");
  await a.fetch();
  for (let first = 0; first < 10_000; first += 500) {
    await a.fetch({ acks: `accept ${first}-${first + 499}` });
    assert.is(
      bench.shares.handOver(bench.owned.find(TOPIC_ID)).shares[0]?.records.ranges.length,
      1,
    );
  }
  assert.is(bench.shares.totals().shareRecordsAccepted, 10_000);
});

test("stored state beyond the end of a truncated log is logged and counted", async () => {
  const accepted = { firstOffset: 2, lastOffset: 6, deliveryState: 2, deliveryCount: 1 };
  for (const state of [{ startOffset: 7 }, { startOffset: 2, stateBatches: [accepted] }]) {
    for (const records of [4, 7]) {
      const bench = await ShareBench.open();
      bench.store.initialize(FIRST_PARTITION, state);
      await bench.produce(records);
      assert.is(await bench.member("a").fetch(), "");
      assert.is(bench.shares.totals().shareLoadsBeyondLogEnd, records < 7 ? 1 : 0);
      assert.match(bench.warnings.join(), records < 7 ? /workers on t-0 .* 4 to 6\./ : /^$/);
    }
  }
});

test.run();
