// Tests that the first sweep of a leader notices missing objects.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { DELETE_DELAY_MS, type TestStorage, TestStore, valueIn } from "../testing/test_store.ts";

const tests = suite("sweeps");
const test = TestStore.tests(tests);

/** The status after the background work that a call of `lead` starts. */
async function readError(store: TestStore, leader: TestStorage): Promise<string> {
  await leader.lead();
  await sleep(store.clock, 5 * DELETE_DELAY_MS);
  return (await valueIn(leader.client.lead(leader.leadership))).readError ?? "none";
}

function dataObjects(store: TestStore): [string, Uint8Array][] {
  return [...store.bucket.objects].filter(([key]) => key.includes("/data/"));
}

test("a new leader reports a missing segment, index or page until it returns", async (store) => {
  await store.broker().fill(8, 2);
  for (const [i, [key, bytes]] of dataObjects(store).entries()) {
    store.bucket.objects.delete(key);
    const leader = store.broker(i + 1);
    assert.match(await readError(store, leader), key);
    await sleep(store.clock, 100);
    store.bucket.objects.set(key, bytes);
    assert.is(await readError(store, leader), "none");
  }
});

test("a new leader reports a loss before the delete delay, and deletes nothing", async (store) => {
  const previous = store.broker(0, { deleteDelayMs: 3_600_000 });
  await previous.fill(8, 2);
  await previous.advanceStart(4);
  const [key] = dataObjects(store).findLast(([one]) => one.endsWith(".log")) ?? [""];
  store.bucket.objects.delete(key);
  const count = dataObjects(store).length;
  assert.match(await readError(store, store.broker(1, { deleteDelayMs: 3_600_000 })), key);
  assert.is(dataObjects(store).length, count);
});

test("a new leader reports the loss of all objects until they expire", async (store) => {
  await store.broker().fill(8, 2);
  for (const [key] of dataObjects(store)) store.bucket.objects.delete(key);
  const leader = store.broker(1);
  assert.match(await readError(store, leader), "Offset 0 is unreadable");
  await leader.advanceStart(16);
  assert.is(await readError(store, leader), "none");
});

test("objects that a successor has expired are not reported", async (store) => {
  await store.broker().fill(8, 2);
  const [deposed, successor] = [store.broker(1), store.broker(2, { deleteDelayMs: 1 })];
  await deposed.lead();
  await successor.append(16, 18);
  await successor.advanceStart(12);
  assert.is(await readError(store, deposed), "none");
});

test("an intact log needs no download, despite uploads and retention", async (store) => {
  const tuning = { pageEntries: 32 };
  await store.broker(0, tuning).fill(8, 2);
  const leader = store.broker(1, tuning);
  await leader.append(16, 18);
  await leader.advanceStart(4);
  await valueIn(leader.upload(18, 20));
  const { get } = store.bucket.requests;
  assert.is(await readError(store, leader), "none");
  assert.is(store.bucket.requests.get, get);
});

tests.run();
