// Counts are current in a small cluster, and follow without blocking in a large one.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PartitionCounts } from "./partition_counts.ts";

const test = suite("PartitionCounts");

const topics = (from: number, length: number) =>
  Array.from({ length }, (_, i) =>
    topicRecords(`t${from + i}`, from + i, [{ replicas: [1], leader: -1 }]),
  ).flat();

test("a count that outlasts a slice arrives later, and the next one is current again", async () => {
  const clock = new SimulatedClock();
  let spentMs = 0;
  // Each step seems to take a millisecond.
  const monotonic = () => clock.monotonic() + spentMs++;
  const soon = (task: () => void) => clock.soon(task);
  const counts = new PartitionCounts({ monotonic, soon } as never);
  const small = imageOf(topics(1, 2));
  assert.is(counts.of(small)?.offline, 2);
  const large = imageOf(topics(3, 500), small);
  assert.is(counts.of(large)?.offline, 2);
  await clock.runUntil(clock.monotonic() + 2000);
  assert.is(counts.of(imageOf(topics(600, 1), large))?.offline, 503);
});

test.run();
