// What a reactor does with replicas that are missing, shortened, copied or tiered.

import { seededRandom, type Uuid } from "@odradek/base";
import { recoverMoves, unfinishedMoves } from "@odradek/log/directories/moves";
import { LOST_DIRECTORY as LOST, UNASSIGNED_DIRECTORY as UNASSIGNED } from "@odradek/metadata";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { takeOffline } from "../directories/log_directories.ts";
import { carryOutAnswer } from "../replication/partition_answers.ts";
import { logDirectory } from "../testing/directories.ts";
import {
  checkpointed,
  emptyWorld,
  failingWorld,
  HERE,
  LAST_LEADER,
  lostOffsets,
  PAIR,
  started,
  THERE,
  TOPIC,
  writtenWorld,
} from "../testing/guard_bench.ts";
import { clusterImage, type PartitionSketch, testTopic, testUuid } from "../testing/images.ts";
import type { World } from "../testing/world.ts";
import type { FoundDirectory } from "./found_directory.ts";

const test = suite("ReplicaGuard");

const CASES: readonly (readonly [string, () => Partial<FoundDirectory>, RegExp, Uuid[]])[] = [
  ["an intact replica", () => ({ ...checkpointed(1), wasClean: true }), /^$/, []],
  [
    "a restored partition directory",
    () => ({ ...checkpointed(9), wasClean: true }),
    /t-0 starts shortened: its log ends at offset 1, below high watermark 9/,
    [LOST],
  ],
  ["a log that a power loss has shortened", () => checkpointed(9), /t-0 starts shortened/, []],
  ["a live copy", () => ({ ...checkpointed(1), copy: { brokerEpoch: -1 } }), /a copy/, [LOST]],
  ["an outdated copy", () => ({ ...checkpointed(1), copy: { brokerEpoch: 7 } }), /a copy/, [LOST]],
];

for (const [what, found, logged, expected] of CASES) {
  test(`a start ${expected.length > 0 ? "withholds" : "does not withhold"} ${what}`, async () => {
    const { apply, lines, assigned } = started(await writtenWorld(), found());
    await apply(LAST_LEADER);
    assert.match(lines.join("\n"), logged);
    assert.equal(assigned, expected);
  });
}

test("a replica last used in a missing directory is withheld if it could lead", async () => {
  const table: [PartitionSketch, Uuid[]][] = [
    [{}, [LOST]],
    // A cluster without ELR.
    [{ isr: [1], lastKnownElr: [] }, [LOST]],
    [{ eligibleLeaderReplicas: [1] }, []],
    [{ lastKnownElr: [2] }, []],
    [{ directories: [LOST, THERE] }, []],
  ];
  for (const [partition, expected] of table) {
    const { apply, assigned } = started(await writtenWorld(), checkpointed(1));
    await apply({ ...LAST_LEADER, directories: [testUuid(902), THERE], ...partition });
    assert.equal(assigned, expected, JSON.stringify(partition));
  }
});

test("a stray is restored only if the partition may depend on it", async () => {
  const stray = `t-0.${"a".repeat(32)}-stray`;
  const following = { ...PAIR, leader: 2, isr: [2] };
  const waiting = { ...LAST_LEADER, lastKnownElr: [2] };
  const table: [PartitionSketch, highWatermark: number, endOffset: number][] = [
    [LAST_LEADER, 9, 1],
    [following, 0, 0],
    [{ ...following, eligibleLeaderReplicas: [1] }, 1, 1],
    [{ ...following, eligibleLeaderReplicas: [1] }, 2, 0],
    [waiting, 1, 1],
    [waiting, 2, 0],
    [{ ...waiting, adding: [1] }, 0, 0],
  ];
  for (const [partition, highWatermark, endOffset] of table) {
    const world = await writtenWorld();
    await world.settle(world.context.files.rename("/data/t-0", `/data/${stray}`));
    const { apply, owned } = started(world, {
      ...checkpointed(highWatermark, []),
      strays: [stray],
    });
    await apply(partition);
    assert.is(owned.find(TOPIC).log.endOffset, endOffset, JSON.stringify(partition));
  }
});

test("a start trusts a stopped node that was moved to another disk", async () => {
  const found = { ...checkpointed(1), copy: { brokerEpoch: 7 } };
  const { apply, lines } = started(await writtenWorld(), found);
  await apply({ ...LAST_LEADER, eligibleLeaderReplicas: [1] });
  assert.equal(lines, []);
});

test("a start reports no loss for a new replica, or for a re-created topic", async () => {
  const fresh = started(await emptyWorld());
  await fresh.apply(LAST_LEADER);
  const deleted = await emptyWorld();
  await deleted.settle(deleted.context.files.makeDirectory(`/data/t-0.${"a".repeat(32)}-delete`));
  const afterDeletion = started(deleted, checkpointed(9, []));
  await afterDeletion.apply(LAST_LEADER);
  const old = await writtenWorld();
  const metadata = new TextEncoder().encode(`version: 0\ntopic_id: ${testUuid(2)}`);
  await old.settle(old.context.files.writeWhole("/data/t-0/partition.metadata", metadata));
  const afterOtherTopic = started(old, { ...checkpointed(9), wasClean: true });
  await afterOtherTopic.apply(LAST_LEADER);
  assert.equal([fresh.lines, afterDeletion.lines, afterOtherTopic.lines], [[], [], []]);
});

test("a start reports no loss for a replica that Kafka's controller left unassigned", async () => {
  const { apply, lines } = started(await emptyWorld());
  await apply({ ...LAST_LEADER, directories: ["AAAAAAAAAAAAAAAAAAAAAQ" as Uuid, THERE] });
  assert.equal(lines, []);
});

const ONLY = { ...LAST_LEADER, replicas: [1], directories: [HERE] };

for (const [what, found, directory] of [
  ["its log directory \\S+ was replaced", () => ({}), THERE],
  ["its directory was removed", () => checkpointed(9, []), HERE],
] as const) {
  test(`an only replica stays offline across restarts until it is elected: ${what}`, async () => {
    const world = await emptyWorld();
    const first = started(world, found());
    await first.apply({ ...ONLY, directories: [directory] });
    assert.match(first.lines.join("\n"), new RegExp(`^Replica t-0 starts empty: ${what}`));
    assert.match(first.lines.join(), "--election-type unclean --topic t --partition 0");
    assert.equal([first.guard.totals().replicasStartedIncomplete, first.assigned], [1, [LOST]]);
    await world.settle(Promise.all([first.guard.stop(), first.owned.partitions.close()]));
    const { apply, guard, assigned } = started(world, checkpointed(0));
    await apply({ ...ONLY, directories: [LOST] });
    await world.clock.runUntil(world.clock.monotonic() + 6000);
    assert.equal([assigned, lostOffsets(world)], [[LOST], []]);
    await apply({ ...ONLY, leader: 1, isr: [1], leaderEpoch: 1, directories: [UNASSIGNED] });
    await world.settle(guard.stop());
    assert.equal([assigned, lostOffsets(world)], [[LOST, HERE], ["0-"]]);
  });
}

test("an empty only replica is released if its topic allows unclean elections", async () => {
  const world = await emptyWorld();
  const { apply, guard, assigned } = started(world, checkpointed(9, []));
  await apply(ONLY, { "unclean.leader.election.enable": "true" });
  await world.settle(guard.stop());
  assert.equal([assigned, lostOffsets(world)], [[], ["0-9"]]);
});

test("a loss is recorded on disk only if no other replica can supply the records", async () => {
  const [elected, following] = [1, 2].map((leader) => ({ ...PAIR, leader, isr: [leader] }));
  const copied = () => ({ ...checkpointed(1), copy: { brokerEpoch: -1 } });
  const table: [() => Promise<World>, Partial<FoundDirectory>, PartitionSketch[], string[]][] = [
    [emptyWorld, {}, [ONLY], []],
    [writtenWorld, checkpointed(9), [ONLY], ["1-9"]],
    [writtenWorld, checkpointed(1), [ONLY], []],
    [writtenWorld, { ...checkpointed(1), copy: { brokerEpoch: 7 } }, [ONLY], ["1-"]],
    [writtenWorld, copied(), [ONLY], ["1-"]],
    [writtenWorld, copied(), [LAST_LEADER, { ...following }], []],
    [writtenWorld, copied(), [LAST_LEADER, { ...elected }], ["1-"]],
    [emptyWorld, checkpointed(9, []), [LAST_LEADER, { ...elected }], ["0-9"]],
    [emptyWorld, checkpointed(9, []), [LAST_LEADER, { ...following }], []],
  ];
  for (const [i, [create, found, changes, offsets]] of table.entries()) {
    const world = await create();
    const { apply, guard } = started(world, found);
    for (const [leaderEpoch, change] of changes.entries()) await apply({ ...change, leaderEpoch });
    await world.settle(guard.stop());
    assert.equal(lostOffsets(world), offsets, `row ${i}`);
  }
});

test("the loss of a copied only replica is recorded even if it cannot be opened", async () => {
  const world = await writtenWorld();
  const failing = failingWorld(world, (path) => path.startsWith("/data/t-0"));
  await started(failing, { ...checkpointed(1), copy: { brokerEpoch: -1 } }).apply(ONLY);
  assert.equal(lostOffsets(world), [""]);
});

// Release 0.5.0 writes `unconfirmed`.
for (const mark of [".odradek_moving.t-0", ".odradek_unconfirmed.t-0"]) {
  test(`${mark} withholds a replica whose source is gone, and is then removed`, async () => {
    for (const [directory, expected] of [
      [HERE, []],
      [testUuid(902), [LOST]],
    ] as const) {
      const world = await writtenWorld();
      const { files } = world.context;
      await world.settle(files.writeWhole(`/data/${mark}`, new TextEncoder().encode("1:2")));
      const ports = { files, random: seededRandom(1), warn: () => undefined, isPartial: false };
      await world.settle(recoverMoves({ ...ports, logDirectories: ["/data"] }));
      const moves = unfinishedMoves((await world.settle(files.list("/data"))) ?? []);
      const { apply, assigned } = started(world, { ...checkpointed(1), unfinishedMoves: moves });
      await apply({ ...LAST_LEADER, eligibleLeaderReplicas: [1], directories: [directory, THERE] });
      assert.equal([assigned, world.disk.find(`/data/${mark}`)], [expected, undefined]);
    }
  });
}

test("an empty eligible replica is withheld across restarts until it has caught up", async () => {
  const world = await emptyWorld();
  const eligible = { ...PAIR, leader: 2, isr: [2], eligibleLeaderReplicas: [1] };
  const first = started(world, checkpointed(9, []));
  await first.apply(eligible);
  assert.match(first.lines[0] ?? "", "t-0 starts empty: its directory was removed");
  await world.settle(first.guard.stop());
  const { apply, guard, owned, assigned } = started(world, checkpointed(0));
  await apply(eligible);
  guard.placed(owned.find(TOPIC), HERE);
  assert.ok(guard.needsLeaderEnd(owned.find(TOPIC)));
  await apply(eligible);
  guard.leaderEndsAt(owned.find(TOPIC), 9);
  await apply(eligible);
  assert.equal([assigned, guard.totals().withheldReplicas], [[LOST], 1]);
  guard.leaderEndsAt(owned.find(TOPIC), 0);
  guard.leaderEndsAt(owned.find(TOPIC), 5);
  await apply(eligible);
  assert.equal([assigned, guard.totals().withheldReplicas], [[LOST, HERE], 0]);
  await world.settle(guard.stop());
  const third = started(world, checkpointed(0));
  await third.apply(eligible);
  assert.equal(third.lines, []);
});

test("a withheld replica may lead only if no other replica can do better", async () => {
  const unclean = { "unclean.leader.election.enable": "true" };
  const table: [PartitionSketch, Record<string, string>, Uuid[]][] = [
    [LAST_LEADER, unclean, [LOST]],
    [{ ...LAST_LEADER, directories: [LOST, LOST] }, {}, [LOST, HERE]],
    [{ ...LAST_LEADER, directories: [LOST, LOST], lastKnownElr: [2] }, {}, [LOST]],
    [{ ...LAST_LEADER, replicas: [1, 3] }, {}, [LOST]],
    // Broker 3 is down. Its replica may be intact, and LOST only because it could not be written.
    [{ ...LAST_LEADER, replicas: [1, 3], directories: [LOST, LOST] }, {}, [LOST]],
    [{ ...LAST_LEADER, replicas: [1, 3] }, unclean, [LOST, HERE]],
    [{ ...PAIR, leader: 2, isr: [2] }, {}, [LOST, HERE]],
  ];
  for (const [partition, configs, expected] of table) {
    const world = await emptyWorld();
    const { apply, assigned } = started(world, checkpointed(9, []));
    await apply(LAST_LEADER);
    await apply(partition, configs);
    await world.clock.runUntil(world.clock.monotonic() + 6000);
    assert.equal(assigned, expected, JSON.stringify([partition, configs]));
  }
});

test("a replica that is LOST only until its broker has started is not passed over", async () => {
  const world = await emptyWorld();
  const { apply, assigned } = started(world, checkpointed(9, []));
  await apply({ ...LAST_LEADER, directories: [LOST, LOST] });
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  await apply({ ...LAST_LEADER, directories: [LOST, THERE] });
  await world.clock.runUntil(world.clock.monotonic() + 6000);
  assert.equal(assigned, [LOST]);
});

test("a truncation is logged and counted only below the high watermark", async () => {
  for (const highWatermark of [0, 1]) {
    const world = await writtenWorld();
    const { apply, guard, owned, lines } = started(world, checkpointed(highWatermark));
    await apply({ ...PAIR, leader: 2, leaderEpoch: 1 });
    const followed = { partition: owned.find(TOPIC), leaderEpoch: 1 };
    const response = { errorCode: 0, divergingEpoch: { epoch: 0, endOffset: 0n } };
    const source = { leader: {} as never, partitions: {} as never, watch: guard };
    await world.settle(carryOutAnswer(followed as never, response as never, source));
    assert.equal([followed.partition.log.endOffset, lines.length], [0, highWatermark]);
    assert.is(guard.totals().committedTruncations, highWatermark);
  }
});

test("a replica that becomes tiered goes offline, and its files stay", async () => {
  const world = await writtenWorld();
  const { apply, owned, assigned } = started(world, checkpointed(1));
  await apply(PAIR);
  await apply(PAIR, { "remote.storage.enable": "true" });
  assert.equal([owned.find(TOPIC).isGone, assigned], [true, [LOST]]);
  assert.ok(world.disk.find("/data/t-0"));
});

test("a tiered replica that is assigned to a running broker is not created", async () => {
  const world = await emptyWorld();
  const { apply, assigned } = started(world);
  await apply({ replicas: [2] });
  await apply(PAIR, { "remote.storage.enable": "true" });
  assert.equal([world.disk.find("/data/t-0"), assigned], [undefined, [LOST]]);
});

test("a spare reactor ignores duplicates that were resolved when the node started", async () => {
  const copy = { topicId: TOPIC, endOffset: 1, lastEpoch: 0, epochs: [] };
  const duplicates = new Map([["t-0", copy]]);
  const directories = ["/data", "/b"].map((path) => ({ ...logDirectory(path), duplicates }));
  let isOwner = false;
  const spare = { directories, isSpare: true, owns: () => isOwner };
  const { apply, guard } = started(await emptyWorld(), {}, spare);
  // The other replicas were removed since, and the copies of an only replica are ambiguous.
  await apply({ replicas: [1] });
  isOwner = true;
  assert.equal([guard.serves(TOPIC, 0), guard.totals().withheldReplicas], [true, 0]);
});

for (const fate of ["removed", "torn"]) {
  test(`a loss is recorded if a power loss has ${fate} the only replica's topic id`, async () => {
    const world = await writtenWorld();
    const [{ files }, path] = [world.context, "/data/t-0/partition.metadata"];
    await world.settle(
      fate === "torn" ? files.writeWhole(path, new Uint8Array(0)) : files.remove(path),
    );
    const { apply, guard, lines } = started(world, checkpointed(0));
    await apply({ ...LAST_LEADER, replicas: [1], directories: [HERE] });
    await world.settle(guard.stop());
    assert.match(lines.join(), /t-0 starts empty: .* lost its topic id/);
    assert.equal(lostOffsets(world), ["0-"]);
  });
}

test("a last leader whose log was set aside without a topic id is withheld", async () => {
  const world = await writtenWorld();
  await world.settle(world.context.files.remove("/data/t-0/partition.metadata"));
  const { apply, assigned } = started(world, checkpointed(0));
  await apply(LAST_LEADER);
  assert.equal(assigned, [LOST]);
});

test("a log without a topic id is not set aside before its replica is marked", async () => {
  const world = await writtenWorld();
  await world.settle(world.context.files.remove("/data/t-0/partition.metadata"));
  const failing = failingWorld(world, (path) => path.includes(".odradek_incomplete"));
  const { apply, owned } = started(failing, checkpointed(0));
  await apply(LAST_LEADER);
  assert.match(owned.warnings.join(), "no log directory can record");
  const names = world.disk.tree.list("/data")?.map(({ name }) => name);
  assert.equal(names, ["t-0"]);
});

/** Starts with a log that cannot be opened, applies `meanwhile`, and lets the retry succeed. */
async function retried(
  [world, found]: readonly [World, Partial<FoundDirectory>],
  meanwhile: PartitionSketch,
  failsLater: (path: string) => boolean = () => false,
) {
  let fails = (path: string): boolean => path.startsWith("/data/t-0");
  const node = started(
    failingWorld(world, (path) => fails(path)),
    found,
  );
  await node.apply({ ...meanwhile, leader: -1, isr: [], lastKnownElr: [1] });
  await node.apply({ ...meanwhile, leaderEpoch: 1 });
  assert.is(node.owned.partitions.get(TOPIC, 0), undefined);
  fails = failsLater;
  await world.clock.runUntil(world.clock.monotonic() + 3000);
  return node;
}

const ELECTED = { ...PAIR, leader: 1, isr: [1] };

for (const [damage, offsets] of [
  ["shortened", "1-9"],
  ["without a topic id", "0-"],
]) {
  const damaged = async (): Promise<[World, Partial<FoundDirectory>]> => {
    const world = await writtenWorld();
    if (damage === "shortened") return [world, { ...checkpointed(9), wasClean: true }];
    await world.settle(world.context.files.remove("/data/t-0/partition.metadata"));
    return [world, checkpointed(0)];
  };

  test(`an elected log that a retry opens ${damage} is withheld, and never leads`, async () => {
    const [world, found] = await damaged();
    const { apply, guard, owned, assigned } = await retried([world, found], ELECTED);
    assert.equal([assigned, guard.totals().replicasStartedIncomplete], [[LOST], 1]);
    assert.is(owned.find(TOPIC).role, "elected");
    const withdrawn = { ...PAIR, directories: [LOST, THERE] };
    await apply({ ...LAST_LEADER, ...withdrawn, leaderEpoch: 2 });
    await apply({ ...withdrawn, leader: 2, isr: [2], leaderEpoch: 3 });
    assert.equal(assigned, [LOST, HERE]);
    await apply({ ...ELECTED, isr: [1, 2], leaderEpoch: 4 });
    assert.is(owned.find(TOPIC).role, "leader");
  });

  test(`a loss is recorded if a retry opens the only log ${damage}`, async () => {
    const [world, found] = await damaged();
    const only = { ...ELECTED, replicas: [1], directories: [HERE] };
    const { owned } = await retried([world, found], only);
    assert.equal(lostOffsets(world), [offsets]);
    assert.is(owned.find(TOPIC).role, "leader");
  });

  test(`a log ${damage} is not opened until its loss can be recorded`, async () => {
    let isFailing = true;
    const [world, found] = await damaged();
    const fails = (path: string): boolean => isFailing && path.includes(".odradek_lost");
    const { owned, guard } = await retried([world, found], { ...ONLY, leader: 1, isr: [1] }, fails);
    assert.equal([lostOffsets(world), owned.partitions.get(TOPIC, 0)], [[], undefined]);
    isFailing = false;
    await world.clock.runUntil(world.clock.monotonic() + 10_000);
    assert.equal([lostOffsets(world), owned.find(TOPIC).role], [[offsets], "leader"]);
    assert.is(guard.totals().replicasStartedIncomplete, 1);
  });
}

test("a mark that a failed log directory could not store is written to another one", async () => {
  const world = await emptyWorld();
  const directories = [
    logDirectory("/failing"),
    { ...logDirectory("/data"), ...checkpointed(9, []) },
  ];
  await world.settle(world.context.files.makeDirectory("/failing"));
  const failing = failingWorld(world, (path) => path.startsWith("/failing/.odradek"));
  const { apply } = started(failing, {}, { directories });
  await apply(LAST_LEADER);
  takeOffline(directories[0] as FoundDirectory);
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  assert.ok(world.disk.tree.find(`/data/.odradek_incomplete.${TOPIC}.0`));
});

test("a withheld replica does not lead before it has applied its withdrawal", async () => {
  const world = await writtenWorld();
  const found = { ...checkpointed(9), wasClean: true };
  const { guard, owned } = await retried([world, found], ELECTED);
  const topics = [testTopic({ ...LAST_LEADER, directories: [LOST, THERE], leaderEpoch: 2 })];
  const image = clusterImage({ topics, brokers: [{ id: 1 }, { id: 2 }], level: 25 });
  await world.settle(guard.apply(image, () => Promise.resolve()));
  assert.is(owned.find(TOPIC).role, "elected");
});

test("an intact log that a retry opens leads, and no loss is reported", async () => {
  const world = await writtenWorld();
  const { owned, lines, assigned, guard } = await retried([world, checkpointed(1)], ELECTED);
  assert.equal([lines, assigned.includes(LOST), owned.find(TOPIC).role], [[], false, "leader"]);
  assert.ok(guard.isMovable(owned.find(TOPIC)));
});

test.run();
