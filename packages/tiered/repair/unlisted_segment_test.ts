// Tests which leaders recover a segment that no manifest names.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { batchAt, DELETE_DELAY_MS, range, TestStore, valueIn } from "../testing/test_store.ts";

const tests = suite("unlisted segment");
const test = TestStore.tests(tests);

const { leaderEpoch } = batchAt(0);
const SAME = { epoch: leaderEpoch, startOffset: 0 };
const divergingAt = (startOffset: number) => [SAME, { epoch: leaderEpoch + 1, startOffset }];

for (const [log, endOffset, epochs, expected] of [
  ["an empty", 0, [], 10],
  ["a shorter", 7, [SAME], 10],
  ["a diverged", 7, divergingAt(5), 5],
  ["a discarded", 7, divergingAt(4), 10],
  ["a complete", 10, [SAME], 5],
] as const) {
  test(`with ${log} local log, the manifest ends at ${expected}`, async (store) => {
    const old = await store.broker().fill(1, 5);
    await valueIn(old.upload(5, 10));
    const leader = store.broker(2);
    const request = { ...leader.leadership, recovering: { endOffset, epochs } };
    assert.is((await valueIn(leader.client.lead(request))).endOffset, expected);
    await old.client.resign(old.leadership);
    await sleep(store.clock, 2 * DELETE_DELAY_MS);
    assert.equal(await leader.consume(0, expected), range(0, expected));
  });
}

test("a failed copy permits no sweep, and the next term repeats it", async (store) => {
  await valueIn((await store.broker().fill(1, 5)).upload(5, 10));
  const leader = store.broker(1);
  const request = { ...leader.leadership, recovering: { endOffset: 0, epochs: [] } };
  store.bucket.intercept = ({ kind, key }) => {
    if (kind === "put" && key.endsWith(".index")) throw new Error("The store is down");
  };
  assert.not((await leader.client.lead(request)).ok);
  store.bucket.intercept = undefined;
  await sleep(store.clock, 2 * DELETE_DELAY_MS);
  await valueIn(leader.client.lead(request));
  assert.equal(await leader.consume(0, 10), range(0, 10));
});

for (const garbled of range(0, 7)) {
  test(`the segment survives if download ${garbled} is damaged in transit`, async (store) => {
    await valueIn((await store.broker().fill(1, 5)).upload(5, 10));
    const leader = store.broker(1);
    const request = { ...leader.leadership, recovering: { endOffset: 0, epochs: [] } };
    let count = 0;
    store.bucket.intercept = ({ kind, key }) => {
      const isSegment = kind === "get" && /\.(log|index)$/.test(key);
      store.bucket.faults.corruptReadRate = Number(isSegment && count++ === garbled);
    };
    if (!(await leader.client.lead(request)).ok) await valueIn(leader.client.lead(request));
    assert.ok(count > garbled);
    await sleep(store.clock, 2 * DELETE_DELAY_MS);
    assert.equal(await leader.consume(0, 10), range(0, 10));
  });
}

tests.run();
