// A volume that has reached its reserve rejects records, and frees its space by itself.

import { Fault } from "@odradek/base";
import { LOST_DIRECTORY } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { deleteRecordsBefore } from "../replica/writing/removal.ts";
import { takeFetched } from "../replication/fetched.ts";
import { add, shardBench } from "../testing/shard_bench.ts";
import { logDirectory } from "../testing/directories.ts";
import { testUuid, type TopicDraft } from "../testing/images.ts";
import { ownedPartitions } from "../testing/owned.ts";
import { batchOf, markerOf, openPartition, simulatedWorld } from "../testing/world.ts";
import { publishSpace } from "./free_space.ts";
import { LogDirectories, type LogDirectory } from "./log_directories.ts";
import { isRefused } from "../calls/refused.ts";
import { Upkeep } from "../partitions/upkeep/upkeep.ts";

const test = suite("partitions/writing/free_space");

const TOPIC = testUuid(1);
const VALUE_BYTES = 10_000;

function setBudget(directory: LogDirectory, budgetBytes: number, isExhausted = false): void {
  publishSpace(directory, { budgetBytes, reserveBytes: 1024, isExhausted });
}

/** A topic that has spent a budget of ten batches, with default settings. */
async function filled(draft: Partial<TopicDraft> = {}) {
  const owned = ownedPartitions();
  const { world, service, partitions } = owned;
  const { clock, jobs } = world.context;
  const apply = (more: Partial<TopicDraft>) =>
    owned.apply({ level: 17, topics: [{ name: "t", id: TOPIC, ...more }] });
  await apply(draft);
  new Upkeep({ partitions, jobs, config: () => configOf({}), clock, warn: assert.unreachable });
  const pass = (ms: number) => world.clock.runUntil(clock.monotonic() + ms);
  await pass(40_000);
  const produce = async (): Promise<string> => {
    const { bytes } = batchOf(["x".repeat(VALUE_BYTES)], { timestamp: clock.now() });
    const call = { topicId: TOPIC, partition: 0, batch: bytes, acks: 1 };
    const [outcome = {}] = await world.settle(service.append([call], { timeoutMs: 1000 }));
    return isRefused(outcome) ? outcome.refused : "NONE";
  };
  const { directory } = owned.find(TOPIC);
  setBudget(directory, 10 * VALUE_BYTES);
  for (let i = 0; i < 10; i++) assert.is(await produce(), "NONE");
  assert.is(await produce(), "KAFKA_STORAGE_ERROR");
  const usedBytes = (): number => world.disk.faults.usedBytes("/data");
  return { owned, directory, apply, pass, produce, usedBytes };
}

test("producers can spend the budget, and go on when there is a new one", async () => {
  const { owned, directory, produce } = await filled();
  assert.match(owned.warnings[0] ?? "", "odradek.disk.reserve.bytes");
  setBudget(directory, 1);
  assert.is(await produce(), "NONE");
});

type Filled = Awaited<ReturnType<typeof filled>>;
const REMEDIES: Readonly<Record<string, (bench: Filled) => unknown>> = {
  "a lowered retention.ms": ({ apply }) => apply({ configs: { "retention.ms": "1000" } }),
  DeleteRecords: ({ owned }) => deleteRecordsBefore(owned.find(TOPIC), -1),
  "deleting the topic": ({ owned }) => owned.apply({}),
};

for (const [name, remedy] of Object.entries(REMEDIES)) {
  test(`${name} frees a full volume within seconds`, async () => {
    const bench = await filled();
    await remedy(bench);
    await bench.pass(8000);
    assert.ok(bench.usedBytes() < VALUE_BYTES, `${bench.usedBytes()} bytes are used`);
  });
}

test("retention frees a volume that has no free byte", async () => {
  const { owned, apply, pass, usedBytes } = await filled();
  owned.find(TOPIC).log.assignEpoch(0, 0);
  await owned.world.settle(owned.find(TOPIC).log.roll());
  await pass(1000);
  owned.world.disk.faults.limit("/data", usedBytes());
  await apply({ configs: { "retention.ms": "1000" } });
  await pass(8000);
  assert.ok(usedBytes() < VALUE_BYTES, `${usedBytes()} bytes are used`);
});

test("a leader on a full volume hands over, and returns only when there is space", async () => {
  const { owned, directory, pass } = await filled({ partitions: [{ replicas: [1, 2] }] });
  await pass(60_000);
  assert.is(owned.placed.get("t-0"), LOST_DIRECTORY);
  setBudget(directory, 1);
  await pass(1000);
  assert.is(owned.placed.get("t-0"), directory.id);
});

test("a follower uses the reserve only for markers and internal topics", async () => {
  const table = [
    ["t", batchOf(["x"]), false, false],
    ["t", markerOf(1, "commit"), false, true],
    ["t", markerOf(1, "commit"), true, false],
    ["__consumer_offsets", batchOf(["x"]), false, true],
    ["__consumer_offsets", batchOf(["x"]), true, false],
  ] as const;
  for (const [topic, { bytes: records }, isExhausted, isWritten] of table) {
    const image = { replicas: [2, 1] };
    const partition = await openPartition(simulatedWorld(), { topic, image });
    setBudget(partition.directory, 0, isExhausted);
    const offsets = { fetchOffset: 0, leaderEpoch: 0, highWatermark: 0, logStartOffset: 0 };
    const take = () => takeFetched(partition, { ...offsets, records });
    if (isWritten) take();
    else assert.throws(take, (error: unknown) => error instanceof Fault);
    assert.is(partition.log.endOffset, isWritten ? 1 : 0);
  }
});

test("a follower on a full volume adopts the offsets of its leader", async () => {
  const partition = await openPartition(simulatedWorld(), { image: { replicas: [2, 1] } });
  const first = { fetchOffset: 0, leaderEpoch: 0, highWatermark: 0, logStartOffset: 0 };
  const batch = batchOf(["x"]);
  takeFetched(partition, { ...first, records: batch.bytes });
  setBudget(partition.directory, 0);
  batch.setBaseOffset(1);
  const second = { ...first, fetchOffset: 1, highWatermark: 1, logStartOffset: 1 };
  assert.throws(() => takeFetched(partition, { ...second, records: batch.bytes }));
  assert.equal([partition.highWatermark, partition.log.logStartOffset], [1, 1]);
});

test("a coordinator writes until the reserve is exhausted", async () => {
  const { world, partition, ask, faults } = await shardBench();
  setBudget(partition.directory, 0);
  assert.is(await world.settle(ask(add("a"))), 1);
  setBudget(partition.directory, 0, true);
  assert.type(await world.settle(ask(add("a"))), "string");
  assert.equal([partition.log.endOffset, faults.length], [1, 1]);
});

test("a new replica avoids a full log directory", () => {
  const [full, other] = [logDirectory("/a"), logDirectory("/b", { id: testUuid(901) })];
  setBudget(full, 0);
  assert.is(new LogDirectories([full, other]).placeOf("t-0"), other);
});

test.run();
