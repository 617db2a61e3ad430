// What Kafka does not have: backoff, order per key and fair delivery.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { appendOwn } from "../../../replica/writing/append.ts";
import {
  FIRST_PARTITION,
  ShareBench,
  summaryOf,
  TOPIC_ID,
} from "../../../testing/share/share_bench.ts";
import { batchOf, text } from "../../../testing/world.ts";

const test = suite("partitions/share/options");

const WAIT = { maxWaitMs: 50_000 };

/** One record for each letter. A hyphen has no key. */
function keyed(keys: string, value = text("value")) {
  return [...keys].map((key) => ({ key: key === "-" ? null : text(key), value }));
}

test("the backoff doubles with each delivery up to its limit, and wakes a fetch", async () => {
  const bench = await ShareBench.open({ backoffMs: 1000, backoffMaxMs: 3000 });
  await bench.produce(1);
  const a = bench.member("a");
  await a.fetch();
  for (const [i, backoffMs] of [1000, 2000, 3000, 3000].entries()) {
    const startMs = bench.nowMs;
    assert.is(await a.fetch({ ...WAIT, acks: "release 0" }), `0x${i + 2}`);
    assert.is(Math.round((bench.nowMs - startMs) / 10) * 10, backoffMs);
  }
});

test("a backoff holds no other record back, and outlasts the last session", async () => {
  const bench = await ShareBench.open({ backoffMs: 1000, backoffMaxMs: 1000 });
  await bench.produce(1);
  const a = bench.member("a");
  await a.fetch();
  await a.disconnect();
  await bench.produce(1);
  const b = bench.member("b");
  assert.is(await b.fetch(), "1");
  assert.is(await b.fetch(WAIT), "0x2");
});

test("a record waits until the earlier ones with its key are done", async () => {
  const bench = await ShareBench.open({ isKeyOrdered: true });
  await bench.produce(keyed("aab--"));
  await bench.produce(keyed("abc"), { codec: 1 });
  const [a, b] = [bench.member("a"), bench.member("b")];
  assert.is(await a.fetch(), "0 2-4 7");
  await a.acknowledge("release 0");
  assert.is(await b.fetch(), "0x2");
  const waiting = a.send(WAIT);
  await bench.pass(1);
  await b.acknowledge("accept 0");
  assert.is(summaryOf(await bench.settle(waiting)), "1");
  assert.is(await a.fetch({ acks: "accept 1, reject 2" }), "5-6");
});

test("key order holds under a new leader, and past a full window of one key", async () => {
  const bench = await ShareBench.open({ isKeyOrdered: true, maxRecordLocks: 3 });
  await bench.produce(keyed("aaaaaaaab"));
  const a = bench.member("a");
  const delivered = [await a.fetch()];
  for (let offset = 0; offset < 6; offset++) {
    await a.acknowledge(`accept ${offset}`);
    if (offset === 3) await bench.follow({ leaderEpoch: 2 });
    delivered.push(await a.fetch(WAIT));
  }
  assert.equal(delivered, ["0", "1", "2", "3", "4", "5", "6 8"]);
});

test("key order reads batches that are too large to decompress at once", async () => {
  const bench = await ShareBench.open({ isKeyOrdered: true });
  const batch = batchOf(keyed("abab", new Uint8Array(1_200_000)), { codec: 1 });
  await bench.settle(appendOwn(bench.owned.find(TOPIC_ID), batch, { leaderEpoch: 0 }));
  // Decompression runs on Node's thread pool, outside the simulated clock.
  const a = bench.member("a");
  let response: string | undefined;
  void a.send().then((one) => (response = summaryOf(one)));
  for (const endMs = Date.now() + 60_000; response === undefined && Date.now() < endMs;) {
    await bench.pass(1);
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.is(response, "0-1");
});

test("key order can be switched on with records in flight, and off again", async () => {
  const bench = await ShareBench.open();
  await bench.produce(keyed("aaa"));
  const a = bench.member("a");
  assert.is(await a.fetch(), "0-2");
  bench.config = { ...bench.config, isKeyOrdered: true };
  await bench.produce(keyed("aab"));
  assert.is(await a.fetch(), "5");
  await a.acknowledge("accept 0, release 1-2");
  assert.is(await a.fetch(), "1x2");
  bench.config = { ...bench.config, isKeyOrdered: false };
  assert.is(await a.fetch(), "2x2 3-4");
});

test("one large batch does not give one member the whole window", async () => {
  const bench = await ShareBench.open({ maxRecordLocks: 120 });
  const members = ["a", "b", "c"].map((id) => bench.member(id));
  for (const member of members) await member.fetch();
  await bench.produce(1000);
  const fetched = [];
  for (const member of [...members, ...members]) fetched.push(await member.fetch());
  assert.equal(fetched, ["0-39", "40-79", "80-119", "", "", ""]);
});

test("waiting fetches divide what arrives", async () => {
  const bench = await ShareBench.open();
  const members = ["a", "b", "c"].map((id) => bench.member(id));
  for (const member of members) await member.fetch();
  const waiting = Promise.all(members.map((member) => member.send(WAIT).then(summaryOf)));
  await bench.pass(1);
  await bench.produce(9);
  assert.equal(await bench.settle(waiting), ["0-2", "3-5", "6-8"]);
});

test("one open record does not stop the partition", async () => {
  const bench = await ShareBench.open({ maxRecordLocks: 100 });
  await bench.produce(1000);
  const a = bench.member("a");
  assert.is(await a.fetch(), "0-99");
  assert.is(await a.fetch({ acks: "accept 1-99" }), "100-198");
  assert.is(await a.fetch({ acks: "accept 100-198" }), "199-297");
});

test("a fetch gets no more records than it asks for, in either acquire mode", async () => {
  const bench = await ShareBench.open();
  await bench.produce(40);
  const a = bench.member("a");
  assert.is(await a.fetch({ maxRecords: 1, shareAcquireMode: 0 }), "0");
  assert.is(await a.fetch({ maxRecords: 3, shareAcquireMode: 1 }), "1-3");
  await a.acknowledge("release 0-3");
  assert.is(await a.fetch({ maxRecords: 2, shareAcquireMode: 0 }), "0-1x2");
});

test("a response does not span the records between a redelivery and far newer ones", async () => {
  const bench = await ShareBench.open();
  const a = bench.member("a");
  for (let first = 0; first < 3000; first += 500) {
    await bench.produce(500);
    await a.fetch();
    await a.acknowledge(`accept ${first || 1}-${first + 499}`);
  }
  await bench.produce(1);
  await a.acknowledge("release 0");
  assert.equal([await a.fetch(), await a.fetch()], ["0x2", "3000"]);
});

for (const isKeyOrdered of [false, true]) {
  test(`stored state stays small behind an open record; key order ${isKeyOrdered}`, async () => {
    const bench = await ShareBench.open({ isKeyOrdered });
    const a = bench.member("a");
    await bench.produce(1);
    assert.is(await a.fetch(), "0");
    // Accepted and rejected records alternate, so the coordinator cannot join their batches.
    for (let first = 1; first < 40_000; first += 500) {
      await bench.produce(500);
      assert.is(await a.fetch(), `${first}-${first + 499}`);
      const acks = Array.from(
        { length: 10 },
        (_, i) => `${i % 2 ? "accept" : "reject"} ${first + i * 50}-${first + i * 50 + 49}`,
      );
      const single = Array.from(
        { length: 50 },
        (_, i) => `${i % 2 ? "accept" : "reject"} ${first + i}`,
      );
      assert.is(await a.acknowledge([...single, ...acks.slice(1)].join()), "NONE");
    }
    const { stateBatches = [] } = bench.store.get(FIRST_PARTITION) ?? {};
    assert.ok(stateBatches.length < 1100, `${stateBatches.length} batches`);
    await bench.follow({ leaderEpoch: 2 });
    assert.is(await a.fetch(WAIT), "0");
    assert.is(await a.fetch({ acks: "accept 0" }), "");
  });
}

test.run();
