// The ranges that a log evicts, and evictions that race with failures and retention.

import { type ByteRange, Fault, sleep } from "@odradek/base";
import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedLog, SMALL_LOG } from "./testing/simulated_log.ts";

const test = suite("eviction");

/** A log with one batch per segment. `outcome` takes the place of each file's eviction. */
async function setUp(segments: number, outcome: () => Promise<void> = () => Promise.resolve()) {
  const world = new SimulatedLog();
  const log = await world.open({ config: SMALL_LOG });
  for (let offset = 0; offset < segments; offset++) {
    const batch = new Batch(buildBatch([{ value: new Uint8Array(1500) }], {}));
    batch.setBaseOffset(offset);
    await world.append(log, [batch]);
  }
  await world.settle(sleep(world.clock, 10_000));
  const evicted: (ByteRange & { offset: number })[] = [];
  for (const { file, baseOffset: offset } of log.segments) {
    file.evict = (position, length) => {
      evicted.push({ offset, position, length });
      return outcome();
    };
  }
  const evict = (from: number, to: number, isCancelled = () => false) =>
    log.evict({ from, to, isCancelled });
  return { world, log, evicted, evict };
}

test("evicts exactly the segments of the range", async () => {
  const { world, log, evicted, evict } = await setUp(6);
  await world.settle(evict(2, 4));
  const length = log.sizeBytes / 6;
  assert.equal(
    evicted,
    [2, 3].map((offset) => ({ offset, position: 0, length })),
  );
});

test("evicts only the newest segments of a long range", async () => {
  const { world, evicted, evict } = await setUp(40);
  await world.settle(evict(0, 40));
  assert.equal([evicted.length, evicted[0]?.offset, evicted.at(-1)?.offset], [16, 24, 39]);
});

test("stops when it is cancelled", async () => {
  const { world, evicted, evict } = await setUp(6);
  await world.settle(evict(0, 6, () => evicted.length === 2));
  assert.is(evicted.length, 2);
});

test("the fault of a segment that retention has removed does not fail the log", async () => {
  const outcome = Promise.withResolvers<void>();
  const { world, log, evicted, evict } = await setUp(3, () => outcome.promise);
  const evicting = evict(0, 1);
  await world.settle(sleep(world.clock, 1));
  log.removeFirst(log.segments.slice(0, 1));
  outcome.reject(new Fault("disk", "no such file or directory"));
  await world.settle(evicting);
  assert.equal([evicted.length, log.failure], [1, undefined]);
});

test("a shortage of descriptors does not fail the log", async () => {
  const { world, log, evict } = await setUp(3, () =>
    Promise.reject(new Fault("process", "EMFILE")),
  );
  await world.settle(evict(0, 2));
  assert.is(log.failure, undefined);
});

test("a lost write replaces a failure after which the log would be reopened", async () => {
  const outcome = Promise.withResolvers<void>();
  const { world, log, evict } = await setUp(3, () => outcome.promise);
  const evicting = evict(0, 1);
  await world.settle(sleep(world.clock, 1));
  (log.segments[2] as (typeof log.segments)[number]).file.sync = () =>
    Promise.reject(new Fault("process", "EMFILE"));
  await world.settle(log.flush().catch(() => undefined));
  assert.is((log.failure as Fault).kind, "process");
  outcome.reject(new Fault("disk", "EIO"));
  await world.settle(evicting);
  assert.is((log.failure as Fault).kind, "disk");
});

test("a lost write that is found while the log is abandoned is its failure", async () => {
  const outcome = Promise.withResolvers<void>();
  const { world, log, evicted, evict } = await setUp(3, () => outcome.promise);
  const failure = log.abandon().then(() => log.failure);
  void evict(2, 3);
  await world.settle(sleep(world.clock, 1000));
  assert.is(evicted.length, 1);
  outcome.reject(new Fault("disk", "EIO"));
  assert.instance(await world.settle(failure), Fault);
});

test("a step that is cancelled while it is queued does not run", async () => {
  const { world, evicted, evict } = await setUp(3);
  let isCancelled = false;
  const evicting = evict(0, 1, () => isCancelled);
  isCancelled = true;
  await world.settle(evicting);
  assert.equal(evicted, []);
});

test.run();
