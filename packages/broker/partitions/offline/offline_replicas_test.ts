// Replicas that cannot be opened or written leave the ISR, are retried, and return.

import { Fault } from "@odradek/base";
import { LOST_DIRECTORY } from "@odradek/metadata";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { truncateTo } from "../../replica/writing/copy.ts";
import { deleteRecordsBefore } from "../../replica/writing/removal.ts";
import { type PartitionSketch, testTopic, testUuid } from "../../testing/images.ts";
import { type OwnedDraft, ownedPartitions, writeTo } from "../../testing/owned.ts";
import { batchOf, namesIn, valuesIn } from "../../testing/world.ts";
import { isInOrder, isOffline } from "../../directories/log_directories.ts";
import { isRefused } from "../../calls/refused.ts";

const test = suite("partitions/offline/offline_replicas");

const TOPIC = testUuid(1);
const DIRECTORY = testUuid(900);
const LEVEL_WITH_DIRECTORIES = 17;
const HERE = [DIRECTORY, DIRECTORY, DIRECTORY];
const LOST = [LOST_DIRECTORY, DIRECTORY, DIRECTORY];
const WITHDRAWN: PartitionSketch = { leader: 2, leaderEpoch: 1, isr: [2, 3], directories: LOST };

function bench(draft: OwnedDraft = {}) {
  const owned = ownedPartitions(draft);
  const { world, service, partitions, placed } = owned;
  const pass = (ms: number) => world.clock.runUntil(world.clock.monotonic() + ms);
  const produce = async (): Promise<string> => {
    const call = { topicId: TOPIC, partition: 0, batch: batchOf(["x"]).bytes, acks: 1 };
    const [outcome = {}] = await world.settle(service.append([call], { timeoutMs: 1000 }));
    return isRefused(outcome) ? outcome.refused : "NONE";
  };
  return {
    ...owned,
    offline: partitions.offline,
    pass,
    produce,
    follow(sketch: PartitionSketch = {}) {
      const topic = testTopic({ replicas: [1, 2, 3], directories: HERE, ...sketch });
      return owned.apply({ level: LEVEL_WITH_DIRECTORIES, topics: [topic] });
    },
    /** Returns the directory that was reported since the last call. */
    reported() {
      const id = placed.get("t-0");
      placed.clear();
      return id;
    },
    async produceFor(ms: number) {
      for (let left = ms; left > 0; left -= 500) {
        await produce();
        await pass(500);
      }
    },
    async failLog() {
      const { files } = world.context;
      const { syncDirectory } = files;
      files.syncDirectory = () => Promise.reject(new Fault("process", "too many open files"));
      await world.settle(owned.find(TOPIC).log.flush().catch(String));
      files.syncDirectory = syncDirectory;
      partitions.checkDirectories();
    },
  };
}

async function withdrawnLeader() {
  const b = bench();
  await b.follow();
  b.world.disk.isFull = true;
  await b.produceFor(3000);
  assert.is(b.reported(), LOST_DIRECTORY);
  await b.follow(WITHDRAWN);
  return b;
}

test("a leader whose writes keep failing hands over, and returns when they stop", async () => {
  const b = await withdrawnLeader();
  assert.equal([b.offline.count, b.offline.withdrawals], [1, 1]);
  assert.ok(b.find(TOPIC).isFollowerIn(1), "it retries by fetching");
  for (let i = 0; i < 10; i++) {
    b.partitions.failed(b.find(TOPIC), new Fault("disk full", "no space left"));
    await b.pass(1000);
  }
  assert.is(b.reported(), undefined);
  await b.pass(5000);
  assert.equal([b.reported(), b.offline.count], [DIRECTORY, 0]);
});

test("a short failure causes no handover", async () => {
  const b = bench();
  await b.follow();
  for (let i = 0; i < 3; i++) {
    b.world.disk.isFull = true;
    await b.produceFor(1000);
    b.world.disk.isFull = false;
    await b.produceFor(3000);
  }
  assert.is(b.reported(), undefined);
});

test("a failed compaction causes no handover", async () => {
  const b = bench();
  await b.follow();
  for (let i = 0; i < 5; i++) {
    b.partitions.failed(b.find(TOPIC), new Fault("disk full", "no space left"), "maintenance");
    await b.pass(1000);
  }
  assert.is(b.reported(), undefined);
});

test("the last in-sync replica keeps leading", async () => {
  const b = bench();
  await b.follow({ isr: [1] });
  b.world.disk.isFull = true;
  await b.produceFor(10_000);
  assert.is(b.reported(), undefined);
});

test("a follower whose writes fail leaves the ISR, again if it was added back", async () => {
  const b = bench();
  await b.follow({ leader: 2 });
  for (const round of ["first", "second"]) {
    for (let i = 0; i < 3; i++) {
      b.partitions.failed(b.find(TOPIC), new Fault("disk full", "no space left"));
      await b.pass(1000);
    }
    assert.is(b.reported(), LOST_DIRECTORY, round);
    await b.follow({ leader: 2, directories: LOST });
  }
});

test("a withdrawn replica returns at once if the partition has no leader", async () => {
  const b = await withdrawnLeader();
  const leaderless = { leader: -1, leaderEpoch: 2, isr: [1] };
  await b.follow({ ...leaderless, directories: LOST });
  await b.pass(300);
  assert.is(b.reported(), DIRECTORY);
  await b.follow(leaderless);
  await b.pass(300);
  assert.is(b.reported(), DIRECTORY, "Kafka's controller elects at the second request");
});

test("a working replica that the metadata calls lost is assigned back", async () => {
  const b = bench();
  await b.follow();
  await b.follow(WITHDRAWN);
  assert.is(b.reported(), DIRECTORY);
});

test("a replica that was created on a full volume hands over, and is opened later", async () => {
  const b = bench();
  b.world.disk.isFull = true;
  await b.follow();
  assert.is(await b.produce(), "KAFKA_STORAGE_ERROR");
  await b.pass(2500);
  assert.is(b.reported(), LOST_DIRECTORY);
  await b.follow(WITHDRAWN);
  const logged = b.warnings.length;
  await b.pass(600_000);
  assert.is(b.warnings.length, logged, "retries are not logged");
  b.world.disk.isFull = false;
  await b.pass(31_000);
  assert.ok(b.find(TOPIC).isFollowerIn(1));
  assert.equal([b.reported(), b.offline.count], [DIRECTORY, 0]);
});

test("a failed log is reopened with its records and its log start offset", async () => {
  const b = bench();
  await b.follow({ replicas: [1] });
  await writeTo(b, TOPIC, "a", "b");
  deleteRecordsBefore(b.find(TOPIC), 1);
  await b.failLog();
  assert.is(await b.produce(), "KAFKA_STORAGE_ERROR");
  await b.pass(1500);
  assert.is(await b.produce(), "NONE");
  assert.equal(await valuesIn(b.world, b.find(TOPIC).log), ["b", "x"]);
  assert.equal(b.directories.map(isOffline), [false]);
});

test("a reopen lowers the checkpoint files if a truncation could not", async () => {
  const lowered: unknown[] = [];
  const b = bench({
    async forget({ above }) {
      if (above !== undefined && lowered.push(above) === 1) throw new Fault("disk full", "full");
    },
  });
  await b.follow({ isr: [1, 2] });
  await writeTo(b, TOPIC, "a");
  await writeTo(b, TOPIC, "b");
  await b.follow(WITHDRAWN);
  await b.world.settle(truncateTo(b.find(TOPIC), 1).catch(String));
  b.partitions.checkDirectories();
  await b.pass(1500);
  assert.equal(lowered, [1, 1]);
});

test("a leader that has lost records by a reopen does not go on", async () => {
  const b = bench();
  await b.follow({ replicas: [1] });
  await writeTo(b, TOPIC, "a");
  await b.failLog();
  const segment = "/data/t-0/00000000000000000000.log";
  await b.world.settle(b.world.context.files.writeWhole(segment, new Uint8Array(0)));
  await b.pass(1500);
  assert.is(await b.produce(), "KAFKA_STORAGE_ERROR");
  assert.equal(b.directories.map(isOffline), [true]);
});

test("an in-sync follower whose reopen finds damage above its high watermark stops", async () => {
  const b = bench();
  await b.follow();
  await b.produce();
  await b.follow({ leader: 2, leaderEpoch: 1 });
  await b.failLog();
  const segment = "/data/t-0/00000000000000000000.log";
  await b.world.settle(b.world.context.files.writeWhole(segment, new Uint8Array(100)));
  await b.pass(1500);
  assert.equal(b.directories.map(isOffline), [true]);
});

test("a topic that is deleted during a reopen is gone afterwards", async () => {
  const b = bench();
  await b.follow({ replicas: [1] });
  await b.failLog();
  const release = b.world.disk.faults.hang("/data/t-0");
  await b.pass(1500);
  b.world.clock.schedule(1000, release);
  await b.apply({});
  await b.pass(5000);
  assert.equal([b.partitions.count, b.offline.count], [0, 0]);
  assert.equal(await namesIn(b.world), ["t-0.<hex>-delete"]);
});

test("takeOffline resolves when the replica is not electable, and reopen returns it", async () => {
  const b = bench();
  await b.follow();
  await writeTo(b, TOPIC, "a");
  const damaged = b.find(TOPIC);
  let isGranted: boolean | undefined;
  void b.offline.takeOffline(damaged, "damaged").then((result) => (isGranted = result));
  assert.equal([b.reported(), damaged.isGone], [LOST_DIRECTORY, true]);
  await b.follow({ ...WITHDRAWN, eligibleLeaderReplicas: [1] });
  await b.pass(1000);
  assert.is(isGranted, undefined);
  await b.follow(WITHDRAWN);
  await b.pass(60_000);
  assert.equal([isGranted, b.reported()], [true, undefined]);
  await b.world.settle(damaged.log.truncateTo(0));
  b.offline.reopen(damaged);
  await b.pass(1000);
  assert.equal([b.find(TOPIC).isFollowerIn(1), b.find(TOPIC).log.endOffset], [true, 0]);
  assert.is(b.reported(), DIRECTORY);
});

test("takeOffline leaves the last copy in service", async () => {
  const b = bench();
  await b.follow({ isr: [1] });
  assert.is(await b.offline.takeOffline(b.find(TOPIC), "damaged"), false);
  assert.equal([await b.produce(), b.reported()], ["NONE", undefined]);
});

test("takeOffline reopens the replica if the controller does not confirm", async () => {
  const b = bench();
  await b.follow();
  assert.is(await b.world.settle(b.offline.takeOffline(b.find(TOPIC), "damaged")), false);
  await b.pass(1000);
  assert.equal([await b.produce(), b.reported()], ["NONE", DIRECTORY]);
});

test("a shutdown ends takeOffline, and the next start recovers the log", async () => {
  const b = bench();
  await b.follow();
  const taking = b.offline.takeOffline(b.find(TOPIC), "damaged");
  await b.world.settle(b.partitions.close());
  assert.equal([await taking, ...b.directories.map(isInOrder)], [false, false]);
});

test.run();
