// Tests the manifest protocol with competing leaders and a faulty store.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { simulateFencing } from "../testing/fencing_simulation.ts";
import { flipBit, kindOf, range, TestStore, valueIn } from "../testing/test_store.ts";

const test = suite("FencedManifest");
const simulated = TestStore.tests(test);

test("competing leaders lose no confirmed offset", async () => {
  let released = 0;
  for (const seed of range(1, 21)) {
    const { violation, releasedOffset } = await simulateFencing(seed);
    assert.is(violation, undefined, `seed ${seed}: ${violation}`);
    released += releasedOffset;
  }
  assert.ok(released > 40, `only ${released} offsets were confirmed`);
});

simulated("a replaced leader is fenced permanently, and learns the epoch", async (store) => {
  const old = await store.broker(0).fill(1, 5);
  const upload = await valueIn(old.upload(5, 10));
  await store.broker(7).lead();
  const outcome = await old.client.publish({ ...old.leadership, ...upload });
  assert.equal(!outcome.ok && [outcome.kind, outcome.leaderEpoch], ["fenced", 7]);
  const before = store.requestCount;
  assert.is(await kindOf(old.client.lead(old.leadership)), "fenced");
  assert.equal([store.requestCount, store.inspect().endOffset], [before, 5]);
});

simulated("a corrupt manifest is not replaced, and retries leave one fence", async (store) => {
  await store.broker(0).fill(1, 5);
  const manifest = store.bucket.objects.get(store.inspect().manifestKey ?? "");
  flipBit(manifest, 50);
  const { client, leadership } = store.broker(1);
  for (const _ of range(0, 3)) assert.is(await kindOf(client.lead(leadership)), "corrupt");
  flipBit(manifest, 50);
  assert.is(store.inspect().unreferencedKeys.length, 1);
  assert.is((await valueIn(client.lead(leadership))).endOffset, 5);
});

simulated("a lost manifest does not turn its segments into orphans", async (store) => {
  await store.broker(0).fill(1, 1);
  for (const key of store.bucket.objects.keys()) {
    if (key.includes("/manifest/")) store.bucket.objects.delete(key);
  }
  const { client, leadership } = store.broker(1);
  assert.is(await kindOf(client.lead(leadership)), "corrupt");
  assert.match(store.warnings.join(), "has segments but no manifest");
});

simulated("a store with unordered listings is rejected", async (store) => {
  store.bucket.faults.isUnordered = true;
  const { client, leadership } = store.broker();
  assert.is(await kindOf(client.lead(leadership)), "unavailable");
  assert.match(store.warnings.join(), /orders-0: .* not ordered; set rsm.config.storage.s3.bucket/);
});

test.run();
