// What happens to partitions by itself, as time goes by.

import type { Uuid } from "@odradek/base";
import { CompactionShare } from "@odradek/log";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { applyRetention, deleteRecordsBefore } from "../../replica/writing/removal.ts";
import { testUuid } from "../../testing/images.ts";
import { type ServiceBench, ownedPartitions } from "../../testing/owned.ts";
import { appendTo, batchOf } from "../../testing/world.ts";
import { Upkeep } from "./upkeep.ts";

const test = suite("partitions/upkeep/upkeep");

const TOPIC: Uuid = testUuid(1);
const MINUTE_MS = 60_000;

/** A topic whose segments hold a few batches, and its upkeep at the usual intervals. */
async function kept(configs: Readonly<Record<string, string>>) {
  const owned = ownedPartitions();
  const settings = { "internal.segment.bytes": "512", ...configs };
  const image = (more: Readonly<Record<string, string>> = {}) => ({
    topics: [{ name: "t", id: TOPIC, partitions: [{}], configs: { ...settings, ...more } }],
  });
  await owned.apply(image());
  const { world: { clock }, partitions } = owned;
  const warn = (message: string): void => void owned.warnings.push(message);
  const { jobs } = owned.world.context;
  const compactionShare = new CompactionShare();
  const config = () => configOf({});
  const upkeep = new Upkeep({ partitions, jobs, compactionShare, config, clock, warn });
  const pass = (ms: number): Promise<void> => clock.runUntil(clock.monotonic() + ms);
  return { owned, upkeep, pass, log: owned.find(TOPIC).log, image };
}

async function write(owned: ServiceBench, count: number, producerId = -1): Promise<void> {
  const timestamp = owned.world.clock.now();
  for (let i = 0; i < count; i++) {
    const header = producerId < 0 ? {} : { producerId, producerEpoch: 0, baseSequence: i };
    const batch = batchOf(["x".repeat(100)], { timestamp, ...header });
    await owned.world.settle(appendTo(owned.find(TOPIC), batch, 1));
  }
}

test("Upkeep removes what is too much", async () => {
  const { owned, pass, log } = await kept({ "retention.bytes": "1000" });
  await write(owned, 20);
  assert.is(log.logStartOffset, 0);
  await pass(MINUTE_MS);
  assert.is.not(log.logStartOffset, 0);
  assert.is(log.sizeBytes < 2000, true);
  assert.is(log.endOffset, 20);
});

test("Upkeep removes what is too old, the segment that is written to included", async () => {
  const { owned, pass, log } = await kept({ "retention.ms": String(10 * MINUTE_MS) });
  await write(owned, 20);
  await pass(9 * MINUTE_MS);
  assert.is(log.logStartOffset, 0);
  await pass(7 * MINUTE_MS);
  assert.equal([log.logStartOffset, log.endOffset, log.sizeBytes], [20, 20, 0]);
  await write(owned, 1);
  assert.equal([log.logStartOffset, log.endOffset], [20, 21]);
});

test("Upkeep removes whole segments below the records that were deleted", async () => {
  const { owned, pass, log } = await kept({ "cleanup.policy": "compact" });
  const key = new TextEncoder().encode("k");
  for (let i = 0; i < 20; i++) {
    const batch = batchOf([{ key, value: new Uint8Array(100) }]);
    await owned.world.settle(appendTo(owned.find(TOPIC), batch, 1));
  }
  const before = log.segments.length;
  deleteRecordsBefore(owned.find(TOPIC), 10);
  await pass(MINUTE_MS);
  assert.is(log.logStartOffset, 10);
  assert.is(log.segments.length < before, true);
  assert.is((log.segments[0]?.baseOffset ?? 99) <= 10, true, "the start lies in it");
});

test("Upkeep follows a configuration that was changed", async () => {
  const { owned, pass, log, image } = await kept({});
  await write(owned, 20);
  await pass(6 * MINUTE_MS);
  assert.is(log.logStartOffset, 0);
  await owned.apply(image({ "retention.bytes": "0", "file.delete.delay.ms": "1000" }));
  await pass(6 * MINUTE_MS);
  assert.is(log.logStartOffset, 20);
  const entries = await owned.world.settle(owned.world.context.files.list(log.directory));
  assert.equal((entries ?? []).filter(({ name }) => name.endsWith(".deleted")), []);
});

test("Upkeep keeps what is not committed", async () => {
  const { owned, pass, log } = await kept({ "retention.bytes": "0" });
  await write(owned, 4);
  await owned.apply({
    topics: [{
      name: "t",
      id: TOPIC,
      partitions: [{ replicas: [1, 2], leaderEpoch: 1 }],
      configs: { "internal.segment.bytes": "512", "retention.bytes": "0" },
    }],
  });
  await write(owned, 16);
  await pass(MINUTE_MS);
  assert.is(owned.find(TOPIC).highWatermark, 4);
  assert.is(log.logStartOffset <= 4, true);
  assert.is(log.endOffset, 20);
});

test("Upkeep forgets producers that were idle for a day", async () => {
  const { owned, pass, log } = await kept({});
  await write(owned, 2, 7);
  await pass(23 * 60 * MINUTE_MS);
  assert.is(log.producers.all().length, 1);
  await pass(2 * 60 * MINUTE_MS);
  assert.is(log.producers.all().length, 0);
});

test("Upkeep tells of a partition that it cannot keep, and goes on with the others", async () => {
  const { owned, pass, log } = await kept({ "retention.bytes": "0" });
  await write(owned, 20);
  // The background work of the appends ends first; its failure would fail the log.
  await pass(1000);
  owned.world.disk.isFull = true;
  await pass(MINUTE_MS);
  assert.is(owned.warnings.length, 1);
  assert.match(owned.warnings[0] ?? "", /Cannot maintain the log of t-0: .*no space left/);
  owned.world.disk.isFull = false;
  await pass(6 * MINUTE_MS);
  assert.is(log.logStartOffset, 20);
});

test("Upkeep compacts in time what is overwritten, though nothing comes after it", async () => {
  const { owned, pass, log } = await kept({
    "cleanup.policy": "compact",
    "internal.segment.bytes": "100000",
    "max.compaction.lag.ms": String(10 * MINUTE_MS),
  });
  const key = new TextEncoder().encode("k");
  for (let i = 0; i < 20; i++) {
    const batch = batchOf([{ key, value: new Uint8Array(100) }], {
      timestamp: owned.world.clock.now(),
    });
    await owned.world.settle(appendTo(owned.find(TOPIC), batch, 1));
  }
  const { sizeBytes } = log;
  await pass(9 * MINUTE_MS);
  assert.equal([log.segments.length, log.sizeBytes], [1, sizeBytes]);
  await pass(2 * MINUTE_MS);
  assert.is(log.sizeBytes < sizeBytes / 10, true);
  const segments = log.segments.length;
  await pass(60 * MINUTE_MS);
  assert.is(log.segments.length, segments, "an empty one is not closed");
});

test("Upkeep compacts a log once the disk has room again", async () => {
  const { owned, pass, log } = await kept({
    "cleanup.policy": "compact",
    "min.cleanable.dirty.ratio": "0",
  });
  const key = new TextEncoder().encode("k");
  for (let i = 0; i < 20; i++) {
    // A segment without a record to keep would need no space.
    const unique = { key: Uint8Array.of(i), value: key };
    const batch = batchOf([{ key, value: new Uint8Array(100) }, unique]);
    await owned.world.settle(appendTo(owned.find(TOPIC), batch, 1));
  }
  // What the appends have left to do.
  await pass(1000);
  const { sizeBytes } = log;
  owned.world.disk.isFull = true;
  await pass(MINUTE_MS);
  assert.is(log.sizeBytes, sizeBytes, "nothing was compacted");
  assert.is(owned.warnings.length, 1);
  assert.match(owned.warnings[0] ?? "", /needs free space of twice .* enlarge the volume/);
  const files = await owned.world.settle(owned.world.context.files.list(log.directory)) ?? [];
  assert.equal(files.filter(({ name }) => name.endsWith(".cleaned")), []);
  owned.world.disk.isFull = false;
  await pass(MINUTE_MS);
  assert.is(log.sizeBytes < sizeBytes, true);
});

test("retention keeps a record that is being written to an expired segment", async () => {
  const { owned, log } = await kept({ "retention.ms": String(MINUTE_MS) });
  const { clock, disk, settle } = owned.world;
  const partition = owned.find(TOPIC);
  await settle(
    appendTo(partition, batchOf(["old"], { timestamp: clock.now() - 2 * MINUTE_MS }), 1),
  );
  disk.isWriteSlow = () => true;
  const append = () =>
    appendTo(partition, batchOf(["x".repeat(300)], { timestamp: clock.now() }), 1);
  await settle(Promise.all([append(), append(), applyRetention(partition)]));
  assert.equal([log.logStartOffset, log.endOffset, log.segments.length], [0, 3, 2]);
});

test("Upkeep ends when it is stopped", async () => {
  const { owned, upkeep, pass, log } = await kept({ "retention.bytes": "0" });
  await write(owned, 20);
  await owned.world.settle(upkeep.stop());
  await pass(60 * MINUTE_MS);
  assert.is(log.logStartOffset, 0);
});

test.run();
