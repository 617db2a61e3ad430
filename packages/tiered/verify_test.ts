// Tests the verification of stored objects.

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
