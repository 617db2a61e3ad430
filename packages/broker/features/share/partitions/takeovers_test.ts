// Members keep their locks through a leader change, by reclaiming them from the new leader.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ShareBench, TOPIC_ID } from "../../../testing/share/share_bench.ts";
import { RECLAIM_MS } from "./takeovers.ts";

const test = suite("partitions/share/takeovers");

const WAIT = { maxWaitMs: 20_000 };

/** Member a holds offsets 0 to 2 of four, and 0 in its second delivery, when the leader changes. */
async function afterLeaderChange() {
  const bench = await ShareBench.open();
  await bench.produce(4);
  const [a, b] = [bench.member("a"), bench.member("b")];
  await a.fetch({ maxRecords: 3 });
  await a.acknowledge("release 0");
  assert.is(await a.fetch({ maxRecords: 1 }), "0x2");
  await bench.follow({ leaderEpoch: 2 });
  return { bench, a, b };
}

test("a renewal reclaims a lock with its delivery count, and the rest is delivered", async () => {
  const { bench, a, b } = await afterLeaderChange();
  const startMs = bench.nowMs;
  assert.is(await b.fetch(), "");
  assert.is(await a.acknowledge("renew 0, accept 1"), "NONE");
  assert.is(await b.acknowledge("accept 0"), "INVALID_RECORD_STATE");
  assert.is(await b.fetch(WAIT), "2-3");
  assert.is(Math.round((bench.nowMs - startMs) / 100) * 100, RECLAIM_MS);
  assert.is(await a.acknowledge("renew 2"), "INVALID_RECORD_STATE");
  assert.is(await a.acknowledge("release 0"), "NONE");
  assert.is(await b.fetch(), "0x3");
});

test("an acknowledgement loads the partition, and a reclaimed lock expires", async () => {
  const { bench, a, b } = await afterLeaderChange();
  assert.is(await a.acknowledge("renew 0, accept 1-2"), "NONE");
  await bench.pass(bench.config.lockDurationMs + 1);
  assert.is(await b.fetch(), "0x3 3");
});

test("a release reclaims nothing, because the previous leader may have counted it", async () => {
  const { a, b } = await afterLeaderChange();
  assert.is(await a.acknowledge("release 0"), "INVALID_RECORD_STATE");
  assert.is(await b.fetch(WAIT), "0x2 1-3");
});

test("newer records cannot be reclaimed, and wait only until the older ones are", async () => {
  const { bench, a, b } = await afterLeaderChange();
  await bench.produce(2);
  assert.is(await b.fetch(), "");
  assert.is(await a.acknowledge("renew 0-3"), "NONE");
  assert.is(await b.fetch({ maxRecords: 1 }), "4");
  assert.is(await a.acknowledge("accept 5"), "INVALID_RECORD_STATE");
});

test("a lock is reclaimed through several leader changes", async () => {
  const { bench, a, b } = await afterLeaderChange();
  for (const leaderEpoch of [4, 6, 8]) {
    assert.is(await a.acknowledge("renew 0-2"), "NONE");
    await bench.pass(20_000);
    await bench.follow({ leaderEpoch });
  }
  assert.is(await a.acknowledge("accept 0-2"), "NONE");
  assert.is(await b.fetch(WAIT), "3");
});

test("a member retries while the coordinator is slow", async () => {
  const { bench, a } = await afterLeaderChange();
  bench.store.pause();
  assert.is(await a.acknowledge("renew 0"), "COORDINATOR_NOT_AVAILABLE");
  bench.store.resume();
  assert.is(await a.acknowledge("renew 0"), "NONE");
});

test("after a lock duration nothing is inherited, also on another reactor", async () => {
  const { bench, a, b } = await afterLeaderChange();
  await bench.pass(bench.config.lockDurationMs + 1);
  const replica = bench.owned.find(TOPIC_ID);
  bench.shares.adopt(replica, structuredClone(bench.shares.handOver(replica)));
  assert.is(await a.acknowledge("renew 0"), "UNKNOWN_TOPIC_OR_PARTITION");
  assert.is(await b.fetch(), "0x2 1-3");
});

test("the previous leader directs an acknowledgement to the new one", async () => {
  const { bench, a } = await afterLeaderChange();
  await bench.follow({ leader: 2, replicas: [1, 2], leaderEpoch: 3 });
  assert.is(await a.acknowledge("renew 0"), "NOT_LEADER_OR_FOLLOWER");
});

test.run();
