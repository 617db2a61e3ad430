// Appends to several partitions at a time, in order, each with an outcome of its own.

import { nodeId, type Uuid } from "@odradek/base";
import { isLater } from "@odradek/base/async/pending";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { fetchedBy } from "../../replica/isr/followers.ts";
import { deleteRecordsBefore } from "../../replica/writing/removal.ts";
import { partitionImage } from "../../testing/images.ts";
import { ownedPartitions } from "../../testing/owned.ts";
import {
  ALPHA,
  appendCall,
  BETA,
  GAMMA,
  MOVED,
  NOBODY,
  openTopics,
  ref,
  refused,
  TOPICS,
} from "../../testing/partition_calls.ts";
import { batchOf } from "../../testing/world.ts";
import { isRefused } from "../../calls/refused.ts";
import type { Outcomes } from "../service.ts";

const test = suite("partitions/serving/appends");

test("OwnPartitions.append answers at once where nothing has to wait", async () => {
  const { service } = await openTopics();
  const calls = [
    appendCall(ALPHA, ["a", "b"]),
    appendCall(BETA, ["c"], -1),
    appendCall(ALPHA, ["d"], 0),
  ];
  const outcomes = service.append(calls, { timeoutMs: 100 });
  assert.not(isLater(outcomes));
  const offsets = (outcomes as Outcomes<object>).map(
    (one) => (one as { baseOffset: number }).baseOffset,
  );
  assert.equal(offsets, [0, 0, 2]);
});

test("OwnPartitions.append refuses one partition and appends to the others", async () => {
  const { service, find } = await openTopics();
  const calls = [appendCall(ALPHA, ["a"]), appendCall(NOBODY, ["b"]), appendCall(BETA, ["c"])];
  const outcomes = await service.append(calls, { timeoutMs: 100 });
  assert.equal(
    outcomes.map((one) => (isRefused(one) ? one.refused : "appended")),
    ["appended", "UNKNOWN_TOPIC_OR_PARTITION", "appended"],
  );
  assert.is(find(BETA).log.endOffset, 1);
});

test("OwnPartitions.append with acks -1 waits until all in-sync replicas have it", async () => {
  const owned = await openTopics([
    { name: "alpha", id: ALPHA, partitions: [{ replicas: [1, 2] }] },
  ]);
  const appending = owned.service.append([appendCall(ALPHA, ["a"], -1)], { timeoutMs: 60_000 });
  assert.ok(isLater(appending));
  let isDone = false;
  void Promise.resolve(appending).then(() => (isDone = true));
  await owned.world.clock.runUntil(owned.world.clock.monotonic() + 1000);
  assert.not(isDone);
  // Broker 2 falls out of the in-sync replicas.
  const after = { replicas: [1, 2], isr: [1] };
  await owned.apply({ topics: [{ name: "alpha", id: ALPHA, partitions: [after] }] });
  const [outcome] = await owned.world.settle(appending);
  assert.equal(outcome, { baseOffset: 0, nextOffset: 1, logAppendTimeMs: -1, logStartOffset: 0 });
});

test("OwnPartitions.append with acks 1 does not wait for other replicas", async () => {
  const owned = await openTopics([
    { name: "alpha", id: ALPHA, partitions: [{ replicas: [1, 2] }] },
  ]);
  const outcomes = owned.service.append([appendCall(ALPHA, ["a"], 1)], { timeoutMs: 100 });
  assert.not(isLater(outcomes));
});

test("OwnPartitions.append that waits too long is refused, but written", async () => {
  const owned = await openTopics([
    { name: "alpha", id: ALPHA, partitions: [{ replicas: [1, 2] }] },
  ]);
  const before = owned.world.clock.monotonic();
  const outcomes = await owned.world.settle(
    owned.service.append([appendCall(ALPHA, ["a"], -1)], { timeoutMs: 700 }),
  );
  assert.is(refused(outcomes[0]).refused, "REQUEST_TIMED_OUT");
  assert.is(owned.world.clock.monotonic(), before + 700);
  assert.is(owned.find(ALPHA).log.endOffset, 1);
});

test("OwnPartitions.append that waits is refused when another broker leads", async () => {
  const owned = await openTopics([
    { name: "alpha", id: ALPHA, partitions: [{ replicas: [1, 2] }] },
  ]);
  const appending = owned.service.append([appendCall(ALPHA, ["a"], -1)], { timeoutMs: 60_000 });
  await owned.apply({ topics: [{ name: "alpha", id: ALPHA, partitions: [MOVED] }] });
  const [outcome] = await owned.world.settle(appending);
  assert.is(refused(outcome).refused, "NOT_LEADER_OR_FOLLOWER");
});

test("OwnPartitions.append that waits is refused when the topic is deleted", async () => {
  const owned = await openTopics([
    { name: "alpha", id: ALPHA, partitions: [{ replicas: [1, 2] }] },
  ]);
  const appending = owned.service.append([appendCall(ALPHA, ["a"], -1)], { timeoutMs: 60_000 });
  await owned.apply({ topics: [] });
  const [outcome] = await owned.world.settle(appending);
  assert.is(refused(outcome).refused, "UNKNOWN_TOPIC_OR_PARTITION");
});

test("OwnPartitions.append tells where the log starts with errors as Kafka does", async () => {
  const { service, find } = await openTopics();
  await service.append([appendCall(ALPHA, ["a", "b", "c"])], { timeoutMs: 100 });
  deleteRecordsBefore(find(ALPHA), 2);
  const control = batchOf(["a"], { isControl: true }).bytes;
  const broken = batchOf(["a"]).bytes;
  broken[broken.length - 2] = 0x77;
  const outcomes = await service.append(
    [
      { ...ref(ALPHA), batch: control, acks: 1 },
      { ...ref(ALPHA), batch: broken, acks: 1 },
    ],
    { timeoutMs: 100 },
  );
  assert.is(refused(outcomes[0]).refused, "INVALID_RECORD");
  assert.is(refused(outcomes[0]).logStartOffset, 2);
  assert.is(refused(outcomes[1]).refused, "CORRUPT_MESSAGE");
  assert.is(refused(outcomes[1]).logStartOffset, undefined);
});

test("OwnPartitions.append answers a failed disk per partition", async () => {
  const { service, world } = await openTopics();
  world.disk.isFull = true;
  const [outcome] = await service.append([appendCall(ALPHA, ["a"])], { timeoutMs: 100 });
  assert.is(refused(outcome).refused, "KAFKA_STORAGE_ERROR");
});

test("a failed sync rejects its append, and all later ones in that log directory", async () => {
  const owned = ownedPartitions({ fsync: { kind: "always" } });
  await owned.apply({ topics: TOPICS });
  const repair = owned.world.disk.faults.fail("/data", ["sync"]);
  const calls = [appendCall(ALPHA, ["a"]), appendCall(BETA, ["b"])];
  const outcomes = await owned.world.settle(owned.service.append(calls, { timeoutMs: 100 }));
  assert.is(refused(outcomes[0]).refused, "KAFKA_STORAGE_ERROR");
  repair();
  const later = owned.service.append([appendCall(BETA, ["c"])], { timeoutMs: 100 });
  assert.is(refused((await owned.world.settle(later))[0]).refused, "KAFKA_STORAGE_ERROR");
});

for (const acks of [1, -1]) {
  test(`by default, acks=${acks} responds only after the sync`, async () => {
    const owned = ownedPartitions({ fsync: { kind: "always" } });
    await owned.apply({ topics: TOPICS });
    const { disk, settle } = owned.world;
    const append = (timeoutMs: number) =>
      settle(owned.service.append([appendCall(ALPHA, ["a"], acks)], { timeoutMs }));
    assert.not(isRefused((await append(100))[0] as object));
    const release = disk.faults.hang("/data", ["sync"]);
    assert.is(refused((await append(100))[0]).refused, "REQUEST_TIMED_OUT");
    release();
    assert.not(isRefused((await append(100))[0] as object));
  });
}

test("OwnPartitions.append decides for each partition of a request when that changes", async () => {
  const replicated = TOPICS.map((topic) => ({ ...topic, partitions: [{ replicas: [1, 2] }] }));
  const owned = await openTopics(replicated);
  const { service, world, find } = owned;
  const calls = TOPICS.map(({ id }) => appendCall(id as Uuid, ["a"], -1));
  const appending = service.append(calls, { timeoutMs: 1000 });
  assert.is(service.waiting.produces, 3);
  fetchedBy(find(ALPHA), nodeId(2), {
    offset: 1,
    startOffset: 0,
    brokerEpoch: -1,
    leaderEpoch: -1,
  });
  for (const id of [ALPHA, BETA]) find(id).follow(partitionImage(MOVED));
  const outcomes = await world.settle(appending);
  assert.equal(
    outcomes.map((outcome) => (isRefused(outcome) ? outcome.refused : outcome.baseOffset)),
    [0, "NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT"],
  );
  assert.equal([service.waiting.produces, find(GAMMA).waiters.size], [0, 0]);
});

test.run();
