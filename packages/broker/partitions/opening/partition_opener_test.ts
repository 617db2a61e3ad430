// Partitions are opened from what lies on disk: after a stop, a kill, a loss of power, and beside
// what is not theirs.

import { readClosedLogs, readTopicId, writeClosedLogs } from "@odradek/log";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { logDirectory } from "../../testing/directories.ts";
import { testTopic, testUuid } from "../../testing/images.ts";
import { ownedPartitions, writeTo } from "../../testing/owned.ts";
import {
  appendTo,
  batchOf,
  namesIn,
  simulatedWorld,
  valuesIn,
  type World,
} from "../../testing/world.ts";
import type { LogDirectory } from "../../directories/log_directories.ts";

const test = suite("partitions/opening/partition_opener");

const FIRST = testUuid(1);
const SECOND = testUuid(2);

/** A world in which a broker has written to `t-0` and stopped in order. */
async function stopped(): Promise<World> {
  const owned = ownedPartitions();
  await owned.apply({ topics: [testTopic({})] });
  await writeTo(owned, FIRST, "a", "b", "c");
  await owned.world.settle(owned.partitions.close());
  return owned.world;
}

test("Partitions.apply opens what lies there, from the checkpoints", async () => {
  const world = await stopped();
  const checkpoints = {
    highWatermarks: new Map([["t 0", 2]]),
    logStarts: new Map([["t 0", 1]]),
    recoveryPoints: new Map([["t 0", 3]]),
  };
  const directory = logDirectory("/data", { wasClean: true, replicas: ["t-0"], checkpoints });
  const owned = ownedPartitions({ world, directories: [directory] });
  await owned.apply({ topics: [testTopic({ replicas: [1, 2] })] });
  const { log, highWatermark } = owned.find(FIRST);
  assert.equal([log.logStartOffset, highWatermark, log.endOffset, log.recoveryPoint], [1, 2, 3, 3]);
  assert.equal(await valuesIn(world, log), ["b", "c"]);
});

test("Partitions.apply recovers after a kill what was written to since the last stop", async () => {
  const topics = [testTopic({}, {})];
  const replicas = ["t-0", "t-1"];
  const first = ownedPartitions();
  const {
    world,
    directories: [stopped],
  } = first;
  const {
    context: { files },
    settle,
  } = world;
  await first.apply({ topics });
  for (const one of first.partitions.all()) await settle(appendTo(one, batchOf(["a"]), 1));
  await settle(first.partitions.close());
  const lines = first.partitions.closedLogs((stopped as LogDirectory).id);
  await settle(writeClosedLogs(files, "/data", { brokerEpoch: 1, lines }));

  const notes: string[] = [];
  const context = { ...world.context, note: (line: string) => void notes.push(line) };
  const start = async (wasClean: boolean) => {
    const closedLogs = await settle(readClosedLogs(files, "/data", { brokerEpoch: 1, wasClean }));
    const directory = { ...logDirectory("/data", { wasClean, replicas }), closedLogs };
    const owned = ownedPartitions({ world: { ...world, context }, directories: [directory] });
    await owned.apply({ topics });
    return owned;
  };
  const second = await start(true);
  await settle(appendTo(second.find(FIRST, 1), batchOf(["b"]), 1));
  assert.equal(notes, []);
  const third = await start(false);
  assert.equal(notes, ['Recovered "/data/t-1" from offset 0 to 2']);
  const [untouched, written] = [0, 1].map((partition) => third.find(FIRST, partition).log);
  assert.equal([untouched?.endOffset, untouched?.recoveryPoint], [1, 1]);
  assert.equal([written?.endOffset, written?.recoveryPoint], [2, 0]);
});

test("Partitions.apply puts aside what lies there of another topic of that name", async () => {
  const world = await stopped();
  const checkpoints = { logStarts: new Map([["t 0", 1]]), highWatermarks: new Map([["t 0", 3]]) };
  const directory = logDirectory("/data", { replicas: ["t-0"], checkpoints });
  const owned = ownedPartitions({ world, directories: [directory] });
  await owned.apply({ topics: [{ name: "t", id: SECOND }] });
  const { log, highWatermark } = owned.find(SECOND);
  assert.equal([log.logStartOffset, highWatermark, log.endOffset], [0, 0, 0]);
  assert.equal(await namesIn(world), ["t-0", "t-0.<hex>-stray"]);
});

test("Partitions.apply adopts a directory that names no topic", async () => {
  const world = await stopped();
  const { files } = world.context;
  await world.settle(files.remove("/data/t-0/partition.metadata"));
  const directory = logDirectory("/data", { wasClean: true, replicas: ["t-0"] });
  const owned = ownedPartitions({ world, directories: [directory] });
  await owned.apply({ topics: [testTopic({})] });
  assert.is(owned.find(FIRST).log.endOffset, 3);
  assert.is(await world.settle(readTopicId(files, "/data/t-0")), FIRST);
});

test("Partitions.apply puts aside unsynced records behind a torn topic id", async () => {
  const world = await stopped();
  const { files } = world.context;
  await world.settle(files.writeWhole("/data/t-0/partition.metadata", new Uint8Array(0)));
  const directory = logDirectory("/data", { wasClean: false, replicas: ["t-0"] });
  const owned = ownedPartitions({ world, directories: [directory] });
  await owned.apply({ topics: [testTopic({})] });
  assert.is(owned.find(FIRST).log.endOffset, 0);
  assert.equal(await namesIn(world), ["t-0", "t-0.<hex>-stray"]);
});

const WITHOUT_TOPIC_ID = [
  { when: "others have the partition", isr: [2], recoveryPoint: 0, endOffset: 0 },
  { when: "it is the recreated topic's last replica", isr: [1], recoveryPoint: 0, endOffset: 0 },
  { when: "it was synced", isr: [2], recoveryPoint: 3, endOffset: 3 },
];

for (const { when, isr, recoveryPoint, endOffset } of WITHOUT_TOPIC_ID) {
  const outcome = endOffset === 0 ? "is set aside" : "is adopted";
  test(`after a crash, a log without a topic id ${outcome} if ${when}`, async () => {
    const world = await stopped();
    await world.settle(world.context.files.remove("/data/t-0/partition.metadata"));
    const checkpoints = { recoveryPoints: new Map([["t 0", recoveryPoint]]) };
    const directory = logDirectory("/data", { replicas: ["t-0"], checkpoints });
    const owned = ownedPartitions({ world, directories: [directory] });
    const partitions = [{ replicas: [2, 1], isr, leader: -1 }];
    await owned.apply({ topics: [{ name: "t", id: SECOND, partitions }] });
    assert.is(owned.find(SECOND).log.endOffset, endOffset);
    assert.is((await namesIn(world)).includes("t-0.<hex>-stray"), endOffset === 0);
  });
}

test("Partitions.apply finds what was synced after any loss of power", async () => {
  for (let seed = 1; seed <= 50; seed++) {
    const world = simulatedWorld(seed);
    await world.settle(world.context.files.makeDirectory("/data"));
    await world.settle(world.context.files.syncDirectory("/"));
    const before = ownedPartitions({ world });
    await before.apply({ topics: [testTopic({})] });
    await writeTo(before, FIRST, "a", "b");
    await world.settle(before.find(FIRST).log.flush());
    world.disk.losePower();
    const files = world.disk.mount();
    const after = { ...world, context: { ...world.context, files, jobs: inlineJobs(files) } };
    const directory = logDirectory("/data", { wasClean: false, replicas: ["t-0"] });
    const owned = ownedPartitions({ world: after, directories: [directory] });
    await owned.apply({ topics: [testTopic({})] });
    assert.is(owned.find(FIRST).log.endOffset, 2, `seed ${seed}`);
  }
});

test("Partitions.apply syncs what it finds where the end of a log means synced", async () => {
  for (const kind of ["always", "kafka"] as const) {
    const world = simulatedWorld();
    const killed = ownedPartitions({ world });
    await killed.apply({ topics: [testTopic({})] });
    await writeTo(killed, FIRST, "a", "b");
    const directory = logDirectory("/data", { wasClean: false, replicas: ["t-0"] });
    const owned = ownedPartitions({ world, directories: [directory], fsync: { kind } });
    await owned.apply({ topics: [testTopic({})] });
    const { endOffset, recoveryPoint } = owned.find(FIRST).log;
    assert.equal([endOffset, recoveryPoint], [2, kind === "always" ? 2 : 0]);
  }
});

test("Partitions.apply warns of what cannot be opened, and goes on with the rest", async () => {
  const world = simulatedWorld();
  const { files } = world.context;
  await world.settle(files.makeDirectory("/data"));
  await world.settle(files.writeWhole("/data/t-1", new Uint8Array(3)));
  const owned = ownedPartitions({ world });
  await owned.apply({ topics: [testTopic({}, {}, {})] });
  assert.is(owned.partitions.count, 2);
  assert.is(owned.warnings.length, 1);
  assert.match(owned.warnings[0] ?? "", /Cannot open partition t-1 in "\/data"/);
  const [answer] = await owned.service.located([{ topicId: FIRST, partition: 1 }]);
  assert.equal(answer, { refused: "KAFKA_STORAGE_ERROR", detail: undefined });
  await world.settle(files.remove("/data/t-1"));
  await owned.apply({ topics: [testTopic({}, {}, {}, {})] });
  await world.clock.runUntil(world.clock.monotonic() + 2000);
  assert.is(owned.partitions.count, 4, "the open is retried");
});

test("Partitions.apply goes to the directory that is assigned", async () => {
  const [a, b] = [testUuid(11), testUuid(12)];
  assert.ok(a && b);
  const directories = [logDirectory("/a", { id: a }), logDirectory("/b", { id: b })];
  const owned = ownedPartitions({ directories });
  const partitions = [
    { replicas: [2, 1], directories: [a, b] },
    { replicas: [1], directories: [b] },
    { replicas: [1], directories: [a] },
  ];
  await owned.apply({ topics: [testTopic(...partitions)] });
  assert.equal(await namesIn(owned.world, "/a"), ["t-2"]);
  assert.equal(await namesIn(owned.world, "/b"), ["t-0", "t-1"]);
  const inB = [...owned.partitions.inDirectory(b)].map(({ partition }) => partition);
  assert.equal(inB.sort(), [0, 1]);
});

test.run();
