// ShareFetch with quotas, ACLs that change while it waits, and limits that span partitions.

import { allowAll, ClientQuotas, UsageTable } from "@odradek/network";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { denying } from "../testing/requests.ts";
import { GROUP_ID, ShareBench, summaryOf, TOPIC_ID } from "../testing/share/share_bench.ts";

const test = suite("requests/share_fetch");

const WAIT = { maxWaitMs: 20_000 };

for (const bytes of [40_000, 400_000]) {
  test(`a throttled fetch acknowledges, and locks nothing: batches of ${bytes} bytes`, async () => {
    const bench = await ShareBench.open();
    const quotas = new ClientQuotas(UsageTable.of(), bench.owned.world.clock);
    quotas.follow((kind, { clientId }) =>
      kind === "Fetch" ? { limit: 10_000, user: "", clientId } : undefined,
    );
    bench.services.quotas = quotas;
    for (let i = 0; i < 20; i++) await bench.produce([{ value: new Uint8Array(bytes) }]);
    const a = bench.member("a");
    const startMs = bench.nowMs;
    let acks = "";
    for (let offset = 0; offset < 20;) {
      const response = await bench.settle(a.send({ maxRecords: 1, acks }));
      const isThrottled = response.throttleTimeMs > 0;
      assert.is(summaryOf(response), isThrottled ? "" : `${offset}`);
      assert.is(bench.shares.totals().shareInFlightRecords, isThrottled ? 0 : 1);
      acks = isThrottled ? "" : `accept ${offset++}`;
      await bench.pass(response.throttleTimeMs);
    }
    const rate = (1000 * 20 * bytes) / (bench.nowMs - startMs);
    assert.ok(rate > 7000 && rate < 15_000, `${rate} bytes per second`);
  });
}

for (const [resource, error] of [
  ["Topic t", "TOPIC_AUTHORIZATION_FAILED"],
  [`Group ${GROUP_ID}`, "GROUP_AUTHORIZATION_FAILED"],
]) {
  test(`a waiting fetch gets no records after it has lost Read on ${resource}`, async () => {
    const bench = await ShareBench.open();
    const hooks = { ...allowAll };
    bench.services.hooks = hooks;
    const waiting = bench.member("a").send(WAIT);
    await bench.pass(10);
    Object.assign(hooks, denying(`Read ${resource}`), { revision: () => 1 });
    await bench.produce(1);
    assert.is(summaryOf(await bench.settle(waiting)), error);
    bench.services.hooks = allowAll;
    assert.is(await bench.member("b").fetch(), "0");
  });
}

test("MinBytes counts all partitions, and nothing is locked during the wait", async () => {
  const bench = await ShareBench.open({}, 2);
  const large = [{ value: new Uint8Array(600) }];
  const waiting = bench.member("a", [0, 1]).send({ ...WAIT, minBytes: 1000 });
  await bench.pass(10);
  await bench.produce(large);
  await bench.pass(10);
  assert.is(bench.shares.totals().shareInFlightRecords, 0);
  const startMs = bench.nowMs;
  await bench.produce(large, { partition: 1 });
  assert.is(summaryOf(await bench.settle(waiting)), "0 1:0");
  assert.ok(bench.nowMs - startMs < 100);
});

test("only the first batch of a response may exceed a partition's share of MaxBytes", async () => {
  const bench = await ShareBench.open({}, 2);
  for (const partition of [0, 1])
    await bench.produce([{ value: new Uint8Array(600) }], { partition });
  const a = bench.member("a", [0, 1]);
  assert.equal(
    [await a.fetch({ maxBytes: 1000 }), await a.fetch({ maxBytes: 1000 })],
    ["0", "1:0"],
  );
});

test("no partition starves when acknowledgements take every other epoch", async () => {
  const bench = await ShareBench.open({}, 4);
  const a = bench.member("a", [0, 1, 2, 3]);
  await a.fetch();
  for (let i = 0; i < 12; i++) await bench.produce(1, { partition: i % 4 });
  const fetched = [];
  for (let i = 0; i < 8; i++) {
    fetched.push(await a.fetch({ maxRecords: 1 }));
    await a.acknowledge("");
  }
  assert.equal(fetched.sort(), ["0", "1", "1:0", "1:1", "2:0", "2:1", "3:0", "3:1"]);
});

test("the waiting fetch of a replaced session acquires nothing", async () => {
  const bench = await ShareBench.open();
  const stale = bench.member("a").send(WAIT);
  await bench.pass(10);
  const current = bench.member("a").send(WAIT);
  await bench.pass(10);
  await bench.produce(1);
  assert.equal((await bench.settle(Promise.all([stale, current]))).map(summaryOf), ["", "0"]);
});

test("a session keeps a limited number of unknown partitions, however a fetch ends", async () => {
  const renewal = { isRenewAck: true, minBytes: 0, maxBytes: 0, maxRecords: 0 };
  for (const draft of [{}, renewal, { shareAcquireMode: 7 }]) {
    const bench = await ShareBench.open();
    await bench.member("a", [...Array(3000).keys()]).fetch(draft);
    assert.is(bench.sessions.totals().shareSessionPartitions, 1001);
  }
});

test("a request that lists too many partitions is rejected", async () => {
  const bench = await ShareBench.open();
  const forgottenTopicsData = [{ topicId: TOPIC_ID, partitions: Array(100_000).fill(1) }];
  assert.is(await bench.member("a").fetch({ forgottenTopicsData }), "INVALID_REQUEST");
});

test("a fetch at the session limit gets the slot of a connection that is ending", async () => {
  const bench = await ShareBench.open();
  bench.sessionsMax = 1;
  const a = bench.member("a");
  await a.fetch();
  await bench.produce(1);
  const startMs = bench.nowMs;
  assert.is(await bench.member("b").fetch(WAIT), "SHARE_SESSION_LIMIT_REACHED");
  assert.is(Math.round(bench.nowMs - startMs), WAIT.maxWaitMs);

  const [gone, c] = [bench.member("gone"), bench.member("c")];
  const [abandoned, waiting] = [gone.send(WAIT), c.send(WAIT)];
  await a.disconnect();
  await gone.disconnect();
  assert.is(summaryOf(await bench.settle(abandoned)), "SHARE_SESSION_LIMIT_REACHED");
  assert.is(summaryOf(await bench.settle(waiting)), "0");
});

test.run();
