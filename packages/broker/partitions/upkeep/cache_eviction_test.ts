// Which records are evicted from the page cache, with producers and readers on a simulated disk.

import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionSketch } from "../../testing/images.ts";
import { ownedPartitions } from "../../testing/owned.ts";
import { ALPHA, appendCall, fetchCall, limits, refused } from "../../testing/partition_calls.ts";
import { simulatedWorld, valuesIn } from "../../testing/world.ts";
import { CacheEviction, SUSPENSION_MS } from "./cache_eviction.ts";

const test = suite("partitions/upkeep/cache_eviction");

const ENABLE = "odradek.log.cache.eviction.enable";
const THRESHOLD = "odradek.log.cache.eviction.bytes.per.second";
/** One batch per step makes about 50 KB/s. */
const STEP_MS = 100;
const VALUE = "x".repeat(5000);
const SMALL_MEMORY_BYTES = 300 * 10_000;

interface Setup {
  readonly memoryBytes?: number | undefined;
  readonly config?: Record<string, string>;
  readonly sketch?: PartitionSketch;
  readonly configs?: Record<string, string>;
}

async function setUp(setup: Setup = {}) {
  const { memoryBytes, sketch = {}, configs = {} } = { memoryBytes: SMALL_MEMORY_BYTES, ...setup };
  const world = simulatedWorld();
  const { clock } = world;
  const lines: string[] = [];
  const config = configOf(setup.config ?? { [ENABLE]: "true" });
  const info = (line: string) => void lines.push(line);
  const eviction = new CacheEviction({
    clock,
    config: () => config,
    memoryBytes,
    isUnderReplicated: (partition): boolean => owned.partitions.isUnderReplicated(partition),
    info,
  });
  const owned = ownedPartitions({ world, eviction });
  await owned.apply({ topics: [{ name: "alpha", id: ALPHA, partitions: [sketch], configs }] });
  const { log } = owned.find(ALPHA);
  const append = () => world.settle(owned.service.append([appendCall(ALPHA, [VALUE])], TERMS));
  const fetch = async (offset: number, replicaId = -1) => {
    const terms = { ...limits(1 << 20), replicaId };
    const [answer] = await world.settle(owned.service.fetch([fetchCall(ALPHA, offset)], terms));
    if (answer !== undefined && "lease" in answer) answer.lease?.release();
  };
  const consume = () => fetch(log.endOffset - 1);
  /** Produces for so many seconds, and calls `read` after each batch. */
  const run = async (seconds: number, read: () => unknown = consume) => {
    for (let ms = 0; ms < seconds * 1000; ms += STEP_MS) {
      await append();
      await read();
      await clock.runUntil(clock.monotonic() + STEP_MS);
    }
  };
  const isCached = (offset: number) => {
    const segment = log.segmentOf(offset);
    const batchBytes = log.sizeBytes / log.endOffset;
    return segment?.file.isInMemory((offset - segment.baseOffset) * batchBytes, batchBytes);
  };
  return { world, eviction, log, lines, append, fetch, consume, run, isCached };
}

const TERMS = { timeoutMs: 100 };

test("evicts consumed records above the threshold, except those of the last second", async () => {
  const { world, log, lines, run, isCached } = await setUp();
  await run(10);
  assert.equal([50, 80, 92, 99].map(isCached), [false, false, true, true]);
  assert.is(lines.length, 1);
  assert.match(lines[0] ?? "", `more than 10000 bytes per second; ${ENABLE}=false disables`);
  assert.is(log.recoveryPoint, 0, "eviction is not a sync");
  assert.equal(await valuesIn(world, log), new Array(100).fill(VALUE));
});

test("evicts across segments", async () => {
  const { log, run, isCached } = await setUp({ configs: { "internal.segment.bytes": "11000" } });
  await run(10);
  assert.is(log.segments.length, 50);
  assert.equal([50, 51, 52, 53, 99].map(isCached), [false, false, false, false, true]);
});

const KEPT: Record<string, Setup> = {
  "below the default threshold": { memoryBytes: 300 * 60_000 },
  "below a configured threshold": { config: { [ENABLE]: "true", [THRESHOLD]: "60000" } },
  "by default": { config: {} },
  "if it is disabled": { config: { [ENABLE]: "false" } },
  "if the size of memory is unknown": { memoryBytes: undefined },
  "while a follower is out of sync": { sketch: { replicas: [1, 2], isr: [1] } },
};

for (const [name, setup] of Object.entries(KEPT)) {
  test(`evicts nothing ${name}`, async () => {
    const { lines, run, isCached } = await setUp(setup);
    await run(10);
    assert.equal([isCached(50), lines], [true, []]);
  });
}

test("evicts nothing that only followers have read", async () => {
  const { log, run, fetch, consume, isCached } = await setUp({ sketch: { replicas: [1, 2] } });
  const follow = () => fetch(log.endOffset, 2);
  await run(10, follow);
  assert.is(isCached(50), true);
  await run(10, () => follow().then(consume));
  assert.is(isCached(150), false);
});

test("keeps what the slowest consumer has not read", async () => {
  const { log, run, fetch, consume, isCached } = await setUp();
  await run(20, () => consume().then(() => fetch(Math.floor(log.endOffset / 2))));
  assert.equal([50, 100, 150].map(isCached), [false, true, true]);
});

test("keeps the records of a consumer that pauses, if it is the only one", async () => {
  const { run, isCached } = await setUp();
  await run(10);
  await run(10, () => undefined);
  assert.equal([50, 100, 150].map(isCached), [false, true, true]);
});

test("a read of evicted records suspends eviction", async () => {
  const { log, run, fetch, isCached } = await setUp();
  await run(10);
  await fetch(50);
  await run(SUSPENSION_MS / 1000 - 5);
  assert.equal([120, log.endOffset - 50].map(isCached), [true, true]);
  await run(20);
  assert.is(isCached(log.endOffset - 50), false);
});

test("counts evictions, and one suspension however many evicted records are read", async () => {
  const { eviction, run, fetch } = await setUp();
  assert.equal(eviction.totals, { cacheEvictions: 0, cacheEvictionSuspensions: 0 });
  await run(10);
  assert.ok(eviction.totals.cacheEvictions > 0);
  assert.is(eviction.totals.cacheEvictionSuspensions, 0);
  await fetch(50);
  const { cacheEvictions } = eviction.totals;
  await run(10, () => fetch(51));
  assert.equal(eviction.totals, { cacheEvictions, cacheEvictionSuspensions: 1 });
});

test("a failed writeback fails the log, and evicts nothing", async () => {
  const { world, log, run, append, isCached } = await setUp();
  world.disk.faults.fail("/data", ["sync"]);
  while (log.failure === undefined && log.endOffset < 100) await run(0.1);
  assert.match(log.failure?.message ?? "", "EIO");
  assert.is(isCached(0), true);
  assert.is(refused((await append())[0]).refused, "KAFKA_STORAGE_ERROR");
});

test("sets no timer once the producers have stopped, or after stop", async () => {
  const { world, eviction, run } = await setUp();
  const { clock } = world;
  const schedule = clock.schedule.bind(clock);
  let timers = 0;
  clock.schedule = (ms, callback) => {
    if (ms === 250) timers++;
    return schedule(ms, callback);
  };
  const timersDuring = async (work: () => Promise<unknown>) => {
    timers = 0;
    await work();
    return timers;
  };
  const idle = () => clock.runUntil(clock.monotonic() + 5000);
  assert.ok((await timersDuring(() => run(5))) > 10);
  await idle();
  assert.is(await timersDuring(idle), 0);
  await run(5);
  await world.settle(eviction.stop());
  assert.is(await timersDuring(() => run(5)), 0);
});

test("does not wait for a log whose disk is busy, and evicts its records later", async () => {
  const { world, eviction, log, run, isCached } = await setUp();
  const synced = Promise.withResolvers<void>();
  for (const { file } of log.segments) file.sync = () => synced.promise;
  await run(1);
  const flushing = log.flush();
  await run(9);
  assert.is(isCached(50), true);
  synced.resolve();
  await world.settle(flushing);
  await run(1);
  assert.is(isCached(50), false);
  await world.settle(eviction.stop());
});

test.run();
