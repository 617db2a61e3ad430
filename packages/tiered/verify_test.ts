// Tests the verification of stored objects.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { flipBit, kindOf, PARTITION, TestStore, valueIn } from "./testing/test_store.ts";

const tests = suite("verify");
const test = TestStore.tests(tests);

const DEEP = { partition: PARTITION, fromOffset: 0, isDeep: true };

test("slices of a slow store count each segment once", async (store) => {
  const { client } = await store.broker(0, { chunkBytes: 400 }).fill(4, 20);
  store.bucket.faults.latencyMs = 500;
  let [slices, segments] = [0, 0];
  for (let fromOffset = 0; fromOffset >= 0; slices++) {
    const result = await valueIn(client.verify({ ...DEEP, fromOffset }));
    assert.equal(result.problems, []);
    segments += result.segments;
    fromOffset = result.nextOffset;
  }
  assert.equal([segments, slices > 4], [4, true]);
  store.bucket.faults.isDown = true;
  assert.is(await kindOf(client.verify(DEEP)), "unavailable");
});

test("a leader reports found damage until it is repaired or deleted", async (store) => {
  const leader = await store.broker(0, { chunkBytes: 400 }).fill(2, 20);
  const readError = async () => {
    await sleep(store.clock, 100);
    await leader.lead();
    await sleep(store.clock, 100);
    return (await valueIn(leader.client.lead(leader.leadership))).readError ?? "none";
  };
  const [first, second] = [...store.bucket.objects].filter(([key]) => key.endsWith(".log"));
  assert.ok(first && second);
  flipBit(first[1], 1000);
  flipBit(second[1], 1999);
  await leader.client.verify(DEEP);
  assert.match(await readError(), first[0]);
  await leader.advanceStart(15);
  assert.match(await readError(), second[0]);
  flipBit(second[1], 1999);
  assert.is(await readError(), "none");
  store.bucket.faults.isDown = true;
  await leader.read(20);
  assert.match(await readError(), "Offset 20 is unreadable");
  store.bucket.faults.isDown = false;
  assert.is(await readError(), "none");
  await sleep(store.clock, 5000);
  const { requestCount } = store;
  await readError();
  assert.is(store.requestCount, requestCount);
});

test("each damaged, truncated or missing object is named, even if it is cached", async (store) => {
  const leader = await store.broker().fill(4, 2);
  await leader.consume(0, 8);
  const { objects } = store.bucket;
  const assertNamed = async (key: string, isDeep: boolean): Promise<void> => {
    const { problems } = await valueIn(leader.client.verify({ ...DEEP, isDeep }));
    assert.ok(problems.length === 1 && problems[0]?.includes(key), `${key}: ${problems}`);
  };
  for (const [key, bytes] of [...objects]) {
    flipBit(objects.set(key, bytes.slice()).get(key), bytes.length - 1);
    await assertNamed(key, key.endsWith(".log"));
    objects.set(key, bytes.slice(0, -1));
    await assertNamed(key, false);
    objects.delete(key);
    await assertNamed(key.replace(/(?<=manifest\/).*/, ""), false);
    objects.set(key, bytes);
  }
});

tests.run();
