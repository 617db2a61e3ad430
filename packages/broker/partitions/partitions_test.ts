// The partitions of a reactor follow the metadata: made, led, dropped, deleted, and closed at last.

import { readTopicId } from "@odradek/log";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { logDirectory } from "../testing/directories.ts";
import { clusterImage, testTopic, testUuid } from "../testing/images.ts";
import { ownedPartitions, writeTo } from "../testing/owned.ts";
import { namesIn } from "../testing/world.ts";

const test = suite("partitions/partitions");

const FIRST = testUuid(1);
const SECOND = testUuid(2);
const MINUTE_MS = 60_000;

test("Partitions.apply makes the partitions that this broker has, and no others", async () => {
  const owned = ownedPartitions();
  const partitions = [{}, { replicas: [2, 3] }, { replicas: [2, 1] }];
  await owned.apply({ topics: [testTopic(...partitions)] });
  assert.is(owned.partitions.count, 2);
  assert.ok(owned.find(FIRST, 0).isLeader);
  assert.is(owned.partitions.get(FIRST, 1), undefined);
  assert.not(owned.find(FIRST, 2).isLeader);
  assert.is(owned.find(FIRST, 2).leaderId, 2);
  assert.equal(await namesIn(owned.world), ["t-0", "t-2"]);
  const {
    context: { files },
  } = owned.world;
  assert.is(await owned.world.settle(readTopicId(files, "/data/t-0")), FIRST);
});

test("Partitions.apply leaves to other reactors what is theirs", async () => {
  const owned = ownedPartitions({ owns: (_, partition) => partition === 1 });
  await owned.apply({ topics: [testTopic({}, {}, {})] });
  assert.equal(
    [...owned.partitions.all()].map(({ partition }) => partition),
    [1],
  );
});

test("Partitions.apply opens more than it opens at a time", async () => {
  const lefts: number[] = [];
  const owned = ownedPartitions({ opening: (left) => void lefts.push(left) });
  await owned.apply({ topics: [testTopic(...Array.from({ length: 100 }, () => ({})))] });
  assert.is(owned.partitions.count, 100);
  assert.equal(
    lefts,
    Array.from({ length: 101 }, (_, i) => 100 - i),
  );
});

test("Partitions.apply tells partitions who leads them now", async () => {
  const owned = ownedPartitions();
  await owned.apply({ topics: [testTopic({ replicas: [1, 2] })] });
  const partition = owned.find(FIRST);
  await owned.apply({ topics: [testTopic({ replicas: [1, 2], leader: 2, leaderEpoch: 1 })] });
  assert.is(owned.find(FIRST), partition);
  assert.equal([partition.leaderId, partition.leaderEpoch, partition.isLeader], [2, 1, false]);
});

test("Partitions.apply adds partitions to a topic", async () => {
  const owned = ownedPartitions();
  await owned.apply({ topics: [testTopic({})] });
  const before = owned.find(FIRST);
  await owned.apply({ topics: [testTopic({}, {})] });
  assert.is(owned.partitions.count, 2);
  assert.is(owned.find(FIRST), before);
});

test("Partitions.apply of a deleted topic takes it away at once, and its files later", async () => {
  const owned = ownedPartitions();
  // What goes for its segments says nothing of the topic: for that the broker's delay does.
  const configs = { "file.delete.delay.ms": "1000" };
  await owned.apply({ topics: [{ ...testTopic({}), configs }] });
  const partition = owned.find(FIRST);
  await owned.apply({ topics: [] });
  assert.is(owned.partitions.get(FIRST, 0), undefined);
  assert.ok(partition.isGone);
  assert.equal(await namesIn(owned.world), ["t-0.<hex>-delete"]);
  const { clock } = owned.world;
  await clock.runUntil(clock.monotonic() + MINUTE_MS - 1000);
  assert.equal(await namesIn(owned.world), ["t-0.<hex>-delete"]);
  await clock.runUntil(clock.monotonic() + 2000);
  assert.equal(await namesIn(owned.world), []);
  assert.equal(owned.warnings, []);
});

test("Partitions.apply drops a partition that is no longer this broker's", async () => {
  const owned = ownedPartitions();
  await owned.apply({ topics: [testTopic({}, {})] });
  await owned.apply({ topics: [testTopic({ replicas: [2] }, {})] });
  assert.is(owned.partitions.get(FIRST, 0), undefined);
  assert.equal(await namesIn(owned.world), ["t-0.<hex>-delete", "t-1"]);
});

test("Partitions.apply gives a topic that was made again nothing of the one before", async () => {
  const owned = ownedPartitions();
  await owned.apply({ topics: [testTopic({})] });
  await writeTo(owned, FIRST, "old");
  await owned.apply({ topics: [{ name: "t", id: SECOND }] });
  assert.is(owned.partitions.count, 1);
  assert.is(owned.find(SECOND).log.endOffset, 0);
  assert.equal(await namesIn(owned.world), ["t-0", "t-0.<hex>-delete"]);
});

test("Partitions.close lets go who waits, and leaves what a clean start needs", async () => {
  const owned = ownedPartitions();
  await owned.apply({ topics: [testTopic({})] });
  await writeTo(owned, FIRST, "a");
  const partition = owned.find(FIRST);
  await owned.world.settle(owned.partitions.close());
  assert.ok(partition.isGone);
  assert.is(partition.log.recoveryPoint, 1);
  const files = await namesIn(owned.world, "/data/t-0");
  assert.ok(files.includes("00000000000000000001.snapshot"), files.join(" "));
});

test("a topic can be deleted at any moment of a shutdown", async () => {
  for (let ticks = 0; ticks < 20; ticks++) {
    const owned = ownedPartitions();
    await owned.apply({ topics: [testTopic({})] });
    await writeTo(owned, FIRST, "a");
    const closing = owned.partitions.close();
    for (let i = 0; i < ticks; i++) await Promise.resolve();
    const deleting = owned.partitions.apply(clusterImage({ topics: [], endOffset: 2 }));
    await owned.world.settle(Promise.all([closing, deleting]));
    assert.not((await namesIn(owned.world, "/data")).includes("t-0"));
  }
});

test("Partitions.apply tells where replicas lie when the cluster begins to keep that", async () => {
  const owned = ownedPartitions({ directories: [logDirectory("/data", { id: testUuid(9) })] });
  const topics = [{ name: "t", id: testUuid(1) }];
  await owned.apply({ topics, level: 16 });
  assert.is(owned.placed.size, 0);
  await owned.apply({ topics, level: 17, endOffset: 2 });
  assert.equal([...owned.placed], [["t-0", testUuid(9)]]);
});

test.run();
