// The share coordinator on the common runtime, over a simulated disk.

import { nodeId, type Uuid } from "@odradek/base";
import { configOf } from "@odradek/metadata/configs/mod";
import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import type { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Metadata } from "../../../coordinators/runtime/metadata.ts";
import { Shard } from "../../../coordinators/runtime/shard.ts";
import { fetchedBy } from "../../../replica/isr/followers.ts";
import type { Replica } from "../../../replica/replica.ts";
import { deleteRecordsBefore } from "../../../replica/writing/removal.ts";
import { clusterImage, testUuid } from "../../../testing/images.ts";
import {
  openPartition,
  type PartitionWish,
  simulatedWorld,
  wellCluster,
} from "../../../testing/world.ts";
import { shareKeyOf } from "../key.ts";
import type { StateBatch } from "../../../coordinators/share_state.ts";
import { shareDriver } from "./driver.ts";
import { shareFold } from "./fold.ts";
import { SHARE_STATE } from "./kind.ts";
import { decodeShareStateRecord, encodeShareStateRecord } from "./records.ts";
import type { ShareCallType, ShareEntry, ShareOperation, ShareTypes } from "./types.ts";
import { nextSnapshotEpoch } from "./decide.ts";

const test = suite("share/coordinator");

const TOPIC_ID = "Eg3EX6uGS0mdrMKbiDTL6A" as Uuid;
const OTHER_ID = testUuid(2);
const ROUND_MS = 300_000;
const DEFAULTS = {
  groupId: "od-g-share",
  topicId: TOPIC_ID,
  partition: 1,
  stateEpoch: 2,
  expectedVersion: -1,
  loadedVersion: -1,
  leaderEpoch: 0,
  startOffset: 0,
  deliveryCompleteCount: -1,
  stateBatches: [] as readonly StateBatch[],
};

function accepted(firstOffset: number, lastOffset = firstOffset): StateBatch {
  return { firstOffset, lastOffset, deliveryState: 2, deliveryCount: 1 };
}

class Bench {
  readonly world = simulatedWorld();
  readonly metadata = new Metadata();
  partition!: Replica;
  shard!: Shard<ShareTypes>;
  updatesPerSnapshot = 500;

  static async open(wish: PartitionWish = {}): Promise<Bench> {
    const bench = new Bench();
    bench.setTopics(TOPIC_ID, OTHER_ID);
    bench.partition = await openPartition(bench.world, wish);
    await bench.load();
    return bench;
  }

  setTopics(...ids: readonly Uuid[]): void {
    const topics = ids.map((id) => ({ name: id, id, partitions: [{}, {}] }));
    this.metadata.follow(clusterImage({ topics }));
    this.shard?.followMetadata();
  }

  /** Starts a new coordinator on the log, as after a failover. */
  async load(): Promise<void> {
    const settings = SHARE_STATE.settings(configOf({}));
    this.shard?.close();
    this.shard = new Shard({
      fold: shareFold,
      driver: shareDriver,
      partition: this.partition,
      settings: () => {
        const { updatesPerSnapshot } = this;
        return { ...settings, decisions: { ...settings.decisions, updatesPerSnapshot } };
      },
      metadata: this.metadata,
      clock: this.world.clock,
      warn: (message) => assert.unreachable(message),
    });
    await this.pass(100);
  }

  pass(ms: number): Promise<void> {
    return this.world.clock.runUntil(this.world.clock.monotonic() + ms);
  }

  /** Resolves with the reply, or the name of the error. */
  call(type: ShareCallType, fields: Partial<typeof DEFAULTS> = {}): Promise<unknown> {
    const call = { ...DEFAULTS, ...fields };
    const reply = this.shard.ask({ type, key: shareKeyOf(call), call } as ShareOperation);
    return this.world.settle(reply.catch((error: Refusal) => error.error));
  }

  /** The keys and values from the log start on. */
  async stored(): Promise<{ key: Uint8Array; value: Uint8Array | null }[]> {
    const { log } = this.partition;
    const { logStartOffset: offset, endOffset: upTo } = log;
    const read = log.read({ offset, upTo, bytesMax: 1 << 20, minOneBatch: true });
    const { lease } = await this.world.settle(read);
    const bytes = new Uint8Array(lease?.bytes ?? []);
    lease?.release();
    const records = [...readBatches(bytes)].flatMap((batch) => [...readRecords(batch)]);
    return records.flatMap(({ key, value, offset: at }) =>
      key && at >= offset ? [{ key, value }] : [],
    );
  }

  async types(): Promise<string> {
    return (await this.stored()).map((one) => decodeShareStateRecord(one)?.type).join(" ");
  }
}

const hex = (bytes: Uint8Array | null): string => bytes?.toHex() ?? "null";
const packed = (text: string): string => text.replaceAll(" ", "");

test("the records have the bytes that Kafka wrote for the same calls", async () => {
  const bench = await Bench.open();
  const now = Math.trunc(bench.world.clock.now()).toString(16).padStart(16, "0");
  await bench.call("initialize", { startOffset: -1 });
  await bench.call("read", { leaderEpoch: 2 });
  await bench.call("write", {
    leaderEpoch: 2,
    deliveryCompleteCount: 11,
    stateBatches: [accepted(0, 1)],
  });
  await bench.call("delete");
  const key = "000a6f642d672d7368617265 120dc45fab864b499dacc29b8834cbe8 00000001";
  const batch = "0000000000000000 0000000000000001 02 0001 00";
  const expected = [
    [`0000 ${key}`, `0000 00000000 00000002 00000000 ffffffffffffffff ${now} ${now} 01 00`],
    [`0001 ${key}`, "0000 00000000 00000002 ffffffffffffffff 01 00"],
    [`0001 ${key}`, `0000 00000000 00000002 0000000000000000 02 ${batch} 01 00 04 0000000b`],
    [`0000 ${key}`, "null"],
  ];
  const stored = await bench.stored();
  assert.equal(
    stored.map((record) => [hex(record.key), hex(record.value)]),
    expected.map((record) => record.map(packed)),
  );
  for (const record of stored) {
    const decoded = decodeShareStateRecord(record);
    assert.is(decoded && hex(encodeShareStateRecord(decoded).value), hex(record.value));
  }
});

test("a new coordinator has the state and the epochs of the old one", async () => {
  const bench = await Bench.open();
  bench.updatesPerSnapshot = 2;
  await bench.call("initialize");
  await bench.call("read", { leaderEpoch: 3 });
  for (const offset of [1, 2, 5, 7]) {
    const stateBatches = [accepted(offset)];
    await bench.call("write", {
      leaderEpoch: 3,
      startOffset: 2,
      deliveryCompleteCount: 3,
      stateBatches,
    });
  }
  assert.is(await bench.types(), "snapshot update update snapshot update update");
  await bench.load();
  const stateBatches = [accepted(2), accepted(5), accepted(7)];
  assert.equal(await bench.call("read", { leaderEpoch: 3 }), {
    stateEpoch: 2,
    startOffset: 2,
    stateBatches,
  });
  const summary = { stateEpoch: 2, leaderEpoch: 3, startOffset: 2, deliveryCompleteCount: 3 };
  assert.equal(await bench.call("summary"), summary);
  assert.is(await bench.call("write", { leaderEpoch: 2 }), "FENCED_LEADER_EPOCH");
  assert.is(await bench.call("write", { leaderEpoch: 3, stateEpoch: 1 }), "FENCED_STATE_EPOCH");
});

test("an old leader stays fenced when the state is initialized again", async () => {
  const bench = await Bench.open();
  await bench.call("initialize");
  await bench.call("read", { leaderEpoch: 3 });
  await bench.call("initialize", { stateEpoch: 3 });
  await bench.load();
  assert.is(await bench.call("read", { leaderEpoch: 2 }), "FENCED_LEADER_EPOCH");
});

test("a late duplicate of an initialization keeps the acknowledgements", async () => {
  for (const startOffset of [-1, 0]) {
    const bench = await Bench.open();
    await bench.call("initialize", { startOffset });
    await bench.call("write", { startOffset: 4, stateBatches: [accepted(6)] });
    await bench.load();
    assert.equal(await bench.call("initialize", { startOffset }), { keptVersion: -1 });
    const state = { stateEpoch: 2, startOffset: 4, stateBatches: [accepted(6)] };
    assert.equal(await bench.call("read"), state);
    await bench.call("initialize", { startOffset, stateEpoch: 3 });
    assert.equal(await bench.call("read"), { stateEpoch: 3, startOffset, stateBatches: [] });
  }
});

test("the snapshot epoch wraps around as an int32", () => {
  assert.is(nextSnapshotEpoch({ snapshotEpoch: 2 ** 31 - 1 } as ShareEntry), -(2 ** 31));
});

test("an idle share partition does not prevent pruning, and an idle log stays small", async () => {
  const bench = await Bench.open();
  await bench.call("initialize", { groupId: "idle", startOffset: 9 });
  await bench.call("initialize");
  for (const offset of [1, 3, 5]) await bench.call("write", { stateBatches: [accepted(offset)] });
  await bench.pass(3 * ROUND_MS);
  assert.is(await bench.types(), "snapshot snapshot");
  await bench.pass(20 * ROUND_MS);
  const { log } = bench.partition;
  assert.equal([log.logStartOffset, log.endOffset], [5, 7]);
  await bench.load();
  const state = {
    stateEpoch: 2,
    startOffset: 0,
    stateBatches: [1, 3, 5].map((at) => accepted(at)),
  };
  assert.equal(await bench.call("read"), state);
  assert.equal(await bench.call("read", { groupId: "idle" }), {
    ...state,
    startOffset: 9,
    stateBatches: [],
  });
});

test("groups that come and go do not fill the log behind an idle one", async () => {
  const bench = await Bench.open();
  await bench.call("initialize");
  for (let round = 0; round < 20; round++) {
    await bench.call("initialize", { groupId: `brief-${round}` });
    await bench.call("delete", { groupId: `brief-${round}` });
    await bench.pass(ROUND_MS);
  }
  await bench.pass(2 * ROUND_MS);
  assert.is(await bench.types(), "snapshot");
});

test("a log that begins with updates whose snapshot was pruned loads correctly", async () => {
  const bench = await Bench.open();
  await bench.call("initialize", { stateEpoch: 1 });
  await bench.call("initialize", { groupId: "other" });
  await bench.call("write", { startOffset: 50, stateBatches: [accepted(60)] });
  await bench.call("initialize", { startOffset: 4 });
  deleteRecordsBefore(bench.partition, 1);
  await bench.load();
  assert.equal(await bench.call("read"), { stateEpoch: 2, startOffset: 4, stateBatches: [] });
});

test("the log is not pruned up to a snapshot before that is committed", async () => {
  const bench = await Bench.open({ image: { replicas: [1, 2] }, cluster: wellCluster() });
  const { partition } = bench;
  const replicate = async (): Promise<void> => {
    const { endOffset: offset } = partition.log;
    fetchedBy(partition, nodeId(2), { offset, startOffset: 0, brokerEpoch: 1, leaderEpoch: 0 });
    await bench.pass(10);
  };
  assert.is(await bench.call("initialize"), "COORDINATOR_NOT_AVAILABLE");
  await replicate();
  assert.is(await bench.call("initialize", { stateEpoch: 3 }), "COORDINATOR_NOT_AVAILABLE");
  await bench.pass(ROUND_MS);
  assert.is(partition.log.logStartOffset, 0);
  await replicate();
  await bench.pass(1000);
  assert.is(partition.log.logStartOffset, 1);
});

test("the snapshots are synced before the records they replace are deleted", async () => {
  const bench = await Bench.open();
  await bench.call("initialize");
  await bench.call("initialize", { stateEpoch: 3 });
  const { log } = bench.partition;
  assert.is(log.recoveryPoint, 0);
  await bench.pass(ROUND_MS + 1000);
  assert.is(log.logStartOffset > 0, true);
  assert.is(log.recoveryPoint > log.logStartOffset, true);
});

test("a conditional deletion keeps state of another version, also after a failover", async () => {
  const bench = await Bench.open();
  assert.equal(await bench.call("delete", { expectedVersion: 0 }), { keptVersion: -1 });
  await bench.call("initialize");
  assert.equal(await bench.call("delete", { expectedVersion: 0 }), { keptVersion: 1 });
  await bench.load();
  assert.equal(await bench.call("delete", { expectedVersion: 1 }), { keptVersion: -1 });
  assert.is(await bench.call("read"), "INVALID_REQUEST");
  await bench.call("initialize");
  await bench.load();
  assert.equal(await bench.call("delete", { expectedVersion: 1 }), { keptVersion: 3 });
  assert.equal(await bench.call("read"), { stateEpoch: 2, startOffset: 0, stateBatches: [] });
});

test("a delayed reset neither recreates deleted state nor replaces later progress", async () => {
  const bench = await Bench.open();
  const delayed = { stateEpoch: 3, startOffset: 900, expectedVersion: 1 };
  await bench.call("initialize");
  await bench.call("write", { startOffset: 40 });
  assert.equal(await bench.call("initialize", delayed), { keptVersion: 2 });
  await bench.call("delete");
  assert.equal(await bench.call("initialize", delayed), { keptVersion: 0 });
  assert.is(await bench.call("read"), "INVALID_REQUEST");
});

test("a new group does not adopt what a delayed initialization of a deleted one left", async () => {
  const bench = await Bench.open();
  await bench.call("initialize", { startOffset: 900, expectedVersion: 0 });
  const first = { startOffset: -1, expectedVersion: 0 };
  assert.equal(await bench.call("initialize", first), { keptVersion: 1 });
  await bench.call("initialize", { ...first, expectedVersion: 1 });
  assert.equal(await bench.call("read"), { stateEpoch: 2, startOffset: -1, stateBatches: [] });
});

test("a leader is fenced by recreated state, also after snapshots and a failover", async () => {
  const bench = await Bench.open();
  bench.updatesPerSnapshot = 0;
  const load = async () => {
    const { version } = (await bench.call("read", { loadedVersion: 0 })) as { version: number };
    return { loadedVersion: version };
  };
  await bench.call("initialize");
  const former = await load();
  await bench.call("delete");
  await bench.call("initialize");
  const current = await load();
  for (const startOffset of [1, 2, 3]) {
    assert.is(await bench.call("write", { ...former, startOffset: 9 }), "FENCED_STATE_EPOCH");
    assert.is(await bench.call("read", former), "FENCED_STATE_EPOCH");
    assert.equal(await bench.call("write", { ...current, startOffset }), {});
    await bench.load();
  }
  assert.equal(await bench.call("read"), { stateEpoch: 2, startOffset: 3, stateBatches: [] });
});

test("a leader is not fenced after the snapshot that it loaded was pruned", async () => {
  for (const offset of [1, 2]) {
    const bench = await Bench.open();
    bench.updatesPerSnapshot = 1;
    await bench.call("initialize");
    for (const startOffset of [1, 2]) await bench.call("write", { startOffset });
    assert.is(await bench.types(), "snapshot update snapshot");
    deleteRecordsBefore(bench.partition, offset);
    await bench.load();
    assert.equal(await bench.call("write", { loadedVersion: 1, startOffset: 3 }), {});
  }
});

test("a conditional initialization replaces only the expected version", async () => {
  const bench = await Bench.open();
  for (const _ of ["first", "repeated"]) {
    assert.equal(await bench.call("initialize", { expectedVersion: 0 }), { keptVersion: -1 });
  }
  const reset = { stateEpoch: 3, startOffset: 900 };
  assert.equal(await bench.call("initialize", { ...reset, expectedVersion: 0 }), {
    keptVersion: 1,
  });
  assert.equal(await bench.call("read"), { stateEpoch: 2, startOffset: 0, stateBatches: [] });
  await bench.call("initialize", { ...reset, expectedVersion: 1 });
  assert.equal(await bench.call("read"), { ...reset, stateBatches: [] });
});

test("deleting a topic deletes its state, also if no coordinator saw it happen", async () => {
  const bench = await Bench.open();
  await bench.call("initialize");
  await bench.call("initialize", { topicId: OTHER_ID });
  bench.setTopics(OTHER_ID);
  await bench.pass(100);
  assert.is(await bench.types(), "snapshot snapshot tombstone");
  bench.shard.close();
  bench.setTopics();
  await bench.load();
  assert.is(bench.shard.committed?.entries.size, 1);
  await bench.pass(3 * ROUND_MS);
  assert.is(bench.shard.committed?.entries.size, 0);
  assert.is(await bench.types(), "");
});

test.run();
