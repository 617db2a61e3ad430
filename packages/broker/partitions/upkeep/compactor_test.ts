// How many logs are compacted at a time, and how fast.

import { Fault, type Jobs, type Uuid } from "@odradek/base";
import { CompactionShare } from "@odradek/log";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { publishSpace } from "../../directories/free_space.ts";
import { Backlogs } from "../../metrics/backlogs.ts";
import { testUuid } from "../../testing/images.ts";
import { ownedPartitions } from "../../testing/owned.ts";
import { appendTo, batchOf } from "../../testing/world.ts";
import { Compactor } from "./compactor.ts";

const test = suite("partitions/upkeep/compactor");

const TOPIC: Uuid = testUuid(1);
const PARTITIONS = 4;

/** Dirty logs, and how many jobs were under way at a time until all were compacted. */
async function compacted(
  keys: Readonly<Record<string, string>>,
  failures = 0,
  exhaustedByPass = [false],
) {
  const owned = ownedPartitions();
  const { world } = owned;
  const configs = {
    "cleanup.policy": "compact",
    "min.cleanable.dirty.ratio": "0",
    "internal.segment.bytes": "512",
  };
  const partitions = Array.from({ length: PARTITIONS }, () => ({}));
  await owned.apply({ topics: [{ name: "t", id: TOPIC, partitions, configs }] });
  const key = new TextEncoder().encode("k");
  for (let i = 0; i < 10 * PARTITIONS; i++) {
    const batch = batchOf([{ key, value: new Uint8Array(100) }]);
    await world.settle(appendTo(owned.find(TOPIC, i % PARTITIONS), batch, 1));
  }
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  let running = 0;
  let most = 0;
  const jobs: Jobs = {
    run: async (job, request, signal) => {
      if (owned.warnings.length < failures) throw new Fault("disk full", "No space left");
      most = Math.max(most, ++running);
      try {
        return await world.context.jobs.run(job, request, signal);
      } finally {
        running--;
      }
    },
  };
  const compactor = new Compactor({
    jobs,
    clock: world.clock,
    config: () => configOf(keys),
    share: new CompactionShare(),
    warn: (message) => void owned.warnings.push(message),
    failed: (_, fault) => void owned.warnings.push(fault.message),
  });
  const sizeBytes = sizeOf(owned.partitions.all());
  const beganMs = world.clock.monotonic();
  const { signal } = new AbortController();
  for (const isExhausted of exhaustedByPass) {
    const budgetBytes = isExhausted ? 0 : Infinity;
    publishSpace(owned.find(TOPIC).directory, { budgetBytes, reserveBytes: 0, isExhausted });
    await world.clock.runFor(compactor.compactAll(() => owned.partitions.all(), signal), 1e7);
  }
  assert.equal(owned.warnings, Array(failures).fill("No space left"));
  const backlogs = new Backlogs();
  for (const one of owned.partitions.all()) backlogs.add(one);
  const ms = world.clock.monotonic() - beganMs;
  const metrics = { ...backlogs, ...compactor.totals };
  return { most, ms, metrics, isSmaller: sizeOf(owned.partitions.all()) < sizeBytes };
}

function sizeOf(partitions: Iterable<{ readonly log: { readonly sizeBytes: number } }>): number {
  return [...partitions].reduce((sum, { log }) => sum + log.sizeBytes, 0);
}

test("log.cleaner.threads says how many logs are compacted at a time", async () => {
  for (const threads of [1, 3]) {
    const { most, isSmaller } = await compacted({ "log.cleaner.threads": String(threads) });
    assert.equal([most, isSmaller], [threads, true]);
  }
  const none = await compacted({ "log.cleaner.threads": "0" });
  assert.equal([none.most, none.isSmaller], [0, false]);
});

test("log.cleaner.io.max.bytes.per.second holds compaction back", async () => {
  const fast = await compacted({});
  const slow = await compacted({ "log.cleaner.io.max.bytes.per.second": "100" });
  assert.ok(fast.isSmaller && slow.isSmaller);
  assert.ok(fast.ms < 2000, `${fast.ms} ms`);
  assert.ok(slow.ms > 60_000, `${slow.ms} ms`);
});

test("the backlog has the logs that a disabled or failing cleaner has left", async () => {
  const { metrics: disabled } = await compacted({ "log.cleaner.threads": "0" });
  assert.equal([disabled.dirtyRatioMax, disabled.uncleanableLogs], [1, 0]);
  const logBytes = disabled.compactionBacklogBytes / PARTITIONS;
  assert.ok(logBytes > 1000);
  for (const failures of [0, 1]) {
    const { metrics } = await compacted({}, failures);
    assert.equal(
      [metrics.uncleanableLogs, metrics.uncleanableBytes, metrics.compactionBacklogBytes],
      [failures, failures * logBytes, failures * logBytes],
    );
  }
});

test("the logs of a full volume are uncleanable until it has free space", async () => {
  const { metrics, isSmaller } = await compacted({}, 0, [true]);
  assert.equal([metrics.uncleanableLogs, isSmaller], [PARTITIONS, false]);
  assert.is(metrics.uncleanableBytes, metrics.compactionBacklogBytes);
  const freed = await compacted({}, 0, [true, false]);
  assert.equal([freed.metrics.uncleanableLogs, freed.isSmaller], [0, true]);
});

test.run();
