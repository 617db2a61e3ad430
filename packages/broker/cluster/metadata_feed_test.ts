// Large metadata is applied in slices, and readers never see part of a batch or of a snapshot.

import type { Clock } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { topicRecords } from "@odradek/metadata/testing/image_of";
import { buildBatch } from "@odradek/protocol/records/builder";
import { encodeMetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MetadataFeed } from "./metadata_feed.ts";

const test = suite("cluster/metadata_feed");

/** A batch that creates topics, with two records and offsets for each. */
function topics(first: number, count: number): Uint8Array {
  const records = Array.from({ length: count }, (_, i) =>
    topicRecords(`t${first + i}`, first + i + 1, [{ replicas: [1] }]),
  ).flat();
  const values = records.map((record) => ({
    value: encodeMetadataRecord(record, record.type === "PartitionRecord" ? 2 : 0),
  }));
  return buildBatch(values, { baseOffset: 2 * first });
}

/** A feed whose clock advances at each reading, so that time counts the steps. */
function bench(apply = (): Promise<void> => Promise.resolve()) {
  const simulated = new SimulatedClock();
  const turns: (() => void)[] = [];
  let nowMs = 0;
  const clock: Clock = {
    now: () => simulated.now(),
    monotonic: () => ++nowMs,
    schedule: (ms, task) => simulated.schedule(ms, task),
    soon: (task) => void turns.push(task),
  };
  const warnings: string[] = [];
  const progress = { steps: 0 };
  const feed = new MetadataFeed({
    clock,
    apply,
    applied: () => undefined,
    stepped: () => void progress.steps++,
    warn: (message) => void warnings.push(message),
  });
  /** Returns the number of topics that a reader sees before each further turn. */
  const finish = async (): Promise<number[]> => {
    const seen: number[] = [];
    for (let turn = turns.shift(); turn !== undefined; turn = turns.shift()) {
      seen.push(feed.newest.topics.size);
      turn();
      await new Promise(setImmediate);
    }
    return seen;
  };
  return { feed, warnings, progress, finish };
}

test("MetadataFeed reads a small batch at once", async () => {
  const { feed, finish } = bench();
  feed.follow(topics(0, 50), 100);
  assert.equal([feed.newest.topics.size, await finish()], [50, []]);
});

for (const count of [500, 5000]) {
  test(`MetadataFeed reads a batch of ${count} topics in turns of equal work`, async () => {
    const { feed, progress, finish } = bench();
    feed.follow(topics(0, count), 2 * count);
    const seen = await finish();
    assert.ok(seen.length >= count / 250, `${seen.length} turns`);
    assert.ok(progress.steps > seen.length, "the watchdog sees progress");
    assert.equal(new Set(seen), new Set([0]));
    assert.equal([feed.image.topics.size, feed.image.endOffset], [count, 2 * count]);
  });
}

test("MetadataFeed keeps the old image until a snapshot is read, and then the order", async () => {
  const { feed, warnings, finish } = bench();
  feed.follow(topics(0, 1), 2);
  feed.restore({ bytes: topics(0, 1000), endOffset: 2000, epoch: 1 });
  feed.follow(topics(1000, 1), 2002);
  assert.equal(new Set(await finish()), new Set([1]));
  assert.equal([feed.image.topics.size, feed.image.endOffset, warnings], [1001, 2002, []]);
});

test("MetadataFeed skips the batches that its first snapshot contains", async () => {
  const { feed, warnings } = bench();
  feed.startFrom({ bytes: topics(0, 2), endOffset: 4, epoch: 1 });
  feed.restore({ bytes: topics(0, 1), endOffset: 2, epoch: 1 });
  feed.follow(Buffer.concat([topics(1, 1), topics(2, 1)]), 6);
  assert.equal([feed.newest.topics.size, feed.newest.endOffset, warnings], [3, 6, []]);
});

test("MetadataFeed leaves out all of a batch that fails in a later slice", async () => {
  const { feed, warnings, finish } = bench();
  feed.restore({ bytes: topics(900, 1), endOffset: 0, epoch: 1 });
  feed.follow(topics(0, 1000), 2000);
  feed.follow(topics(1000, 1), 2002);
  await finish();
  assert.equal([feed.image.topics.size, feed.image.endOffset, feed.errors], [2, 2002, 1]);
  assert.match(warnings.join(), "Metadata below offset 2000 could not be applied");
});

test("MetadataFeed reports no progress while its listener hangs", () => {
  const { feed, progress } = bench(() => new Promise(() => undefined));
  feed.follow(topics(0, 1), 2);
  const { steps } = progress;
  feed.follow(topics(1, 1), 4);
  assert.equal([feed.newest.endOffset, progress.steps], [4, steps]);
});

test.run();
