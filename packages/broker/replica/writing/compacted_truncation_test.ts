// A follower of a mirrored topic empties its log if compaction may have used the truncated records.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type PartitionSketch, partitionImage } from "../../testing/images.ts";
import { appendTo, batchOf, openPartition, simulatedWorld, text } from "../../testing/world.ts";
import { truncateTo } from "./copy.ts";

const test = suite("truncation of a compacted follower");

const END = 12;

/** A follower with several segments, whose first round of compaction has not finished. */
async function follower(origin: string, state: PartitionSketch = {}) {
  const world = simulatedWorld();
  const settings = { "internal.segment.bytes": "300", "cleanup.policy": "compact" };
  const replica = await openPartition(world, { settings });
  const record = { key: text("k"), value: text("v") };
  while (replica.log.endOffset < END) {
    await world.settle(appendTo(replica, batchOf([record, record]), 1));
  }
  replica.follow(partitionImage({ replicas: [1, 2], leader: 2, leaderEpoch: 1, ...state }));
  Object.defineProperty(replica, "origin", { value: origin });
  Object.defineProperty(replica.log, "compactedTo", { value: 0 });
  return { world, replica };
}

for (const [name, origin, state, endOffset] of [
  ["during a switch empties the log", "truncated", {}, 0],
  ["outside the ISR empties the log", "mirror", { isr: [2] }, 0],
  ["keeps an in-sync log", "mirror", {}, 2],
  ["keeps the log of an eligible leader", "mirror", { isr: [2], eligibleLeaderReplicas: [1] }, 2],
  ["keeps the log of an ordinary topic", "local", { isr: [2] }, 2],
] as const) {
  test(`a truncation at the high watermark ${name}`, async () => {
    const { world, replica } = await follower(origin, state);
    replica.beforeTruncation(2);
    replica.afterTruncation();
    await world.settle(truncateTo(replica, 2));
    assert.is(replica.log.endOffset, endOffset);
  });
}

test("a failure before the decision is durable keeps the high watermark for a retry", async () => {
  const { world, replica } = await follower("mirror");
  const { files } = world.context;
  const writeWhole = files.writeWhole.bind(files);
  files.writeWhole = (path, ...rest) =>
    path.includes("emptying")
      ? Promise.reject(new Fault("process", "Too many open files"))
      : writeWhole(path, ...rest);
  assert.match(`${await world.settle(truncateTo(replica, 2).catch(String))}`, "Too many open");
  assert.is(replica.highWatermark, END);
});

test.run();
