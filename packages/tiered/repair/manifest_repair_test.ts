// Rebuilds manifests in a simulated bucket, beside orphans, damage and running leaders.

import { seededRandom, sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  batchAt,
  DELETE_DELAY_MS,
  flipBit,
  kindOf,
  PREFIX,
  range,
  TestStore,
  valueIn,
} from "../testing/test_store.ts";
import { diagnoseManifest, repairManifest } from "./manifest_repair.ts";

const tests = suite("manifest repair");
const test = TestStore.tests(tests);

function argumentsOf({ bucket }: TestStore, startOffset = 0) {
  const options = { startOffset, nowMs: 0, random: seededRandom(1), progress: () => undefined };
  return [{ objects: bucket.connect("repair"), prefix: PREFIX }, options] as const;
}

function lose({ bucket: { objects } }: TestStore, part: string): void {
  for (const key of objects.keys()) if (key.includes(part)) objects.delete(key);
}

/** A new leader sweeps, and then reads. */
async function expectOffsets(store: TestStore, from: number, to: number): Promise<void> {
  const leader = store.broker(1000);
  const { startOffset, endOffset } = await leader.lead();
  await sleep(store.clock, 5 * DELETE_DELAY_MS);
  const { missingKeys, unreferencedKeys } = store.inspect();
  assert.equal([startOffset, endOffset, missingKeys, unreferencedKeys], [from, to, [], []]);
  assert.equal(await leader.consume(from, to), range(from, to));
}

test("it finds the same segments and epochs among the orphans of many leaders", async (store) => {
  const random = seededRandom(7);
  const epochs = range(0, 40).map((epoch) => ({ epoch, startOffset: 13 * epoch }));
  const content = (from: number, to: number) => {
    const batches = range(from, to).map((offset) => batchAt(offset));
    for (const batch of batches) batch.setLeaderEpoch(Math.floor(batch.baseOffset / 13));
    return [from, to, { batches, epochs }] as const;
  };
  let end = 0;
  for (const epoch of range(0, 36)) {
    const leader = store.broker(epoch);
    end = (await leader.append(...content(end, end + 1 + random.below(14)))).endOffset;
    if (epoch < 35) await valueIn(leader.upload(...content(end, end + 1 + random.below(14))));
    leader.close();
  }
  const before = store.inspect();
  assert.is((await diagnoseManifest(...argumentsOf(store))).damage, undefined);
  lose(store, "/manifest/");
  const repaired = await repairManifest(...argumentsOf(store));
  assert.equal(repaired.epochs, before.manifest.epochs);
  // The indexes do not have the last batches, so a leader reads those when it needs them.
  const expected = before.segments.map(({ lastBatch: _, ...segment }) => segment);
  assert.equal(store.inspect().segments.slice(0, -1), expected.slice(0, -1));
  await expectOffsets(store, 0, end);
});

test("it fences a running leader, which cannot delete its unpublished upload", async (store) => {
  const leader = await store.broker().fill(4, 5);
  await valueIn(leader.upload(20, 25));
  lose(store, ".page");
  assert.match((await diagnoseManifest(...argumentsOf(store))).damage ?? "", ".page");
  await repairManifest(...argumentsOf(store, 7));
  const deletion = leader.client.advanceStart({ ...leader.leadership, startOffset: 1 });
  assert.is(await kindOf(deletion), "fenced");
  await expectOffsets(store, 7, 25);
});

test("any damage to an index is a gap, which needs a higher start offset", async (store) => {
  await store.broker().fill(3, 2);
  const { segments, manifestKey = "" } = store.inspect();
  const index = store.bucket.objects.get(segments[1]?.key.replace(/log$/, "index") ?? "");
  flipBit(store.bucket.objects.get(manifestKey), 50);
  for (const at of range(0, index?.length ?? 0)) {
    flipBit(index, at);
    const { obstacle = "", problems } = await diagnoseManifest(...argumentsOf(store));
    assert.equal([obstacle.endsWith("start offset 4"), problems.length], [true, 1], `byte ${at}`);
    flipBit(index, at);
  }
  flipBit(index, 0);
  assert.match(await repairManifest(...argumentsOf(store)).then(String, String), "has offset 3");
  await repairManifest(...argumentsOf(store, 4));
  await expectOffsets(store, 4, 6);
});

tests.run();
