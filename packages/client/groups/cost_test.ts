// What a record costs a member must not depend on how many partitions it holds.
// Runs in its own process, which it measures.

import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { GroupConsumer } from "./group_consumer.ts";

const test = suite("groups/cost");

/** Enough that the fixed cost of 500 partitions is a small part of the total. */
const RECORDS = 100_000;
const ROUNDS_MAX = 6;
const VALUE = new Uint8Array(100);

/** Reads them all from so many partitions. */
async function cpuMs(partitions: number): Promise<number> {
  const fake = new FakeCluster();
  const records = Array.from({ length: RECORDS / partitions }, () => ({ value: VALUE }));
  for (const { log } of fake.addTopic("t", partitions).partitions) {
    log.append(buildBatch(records), 0);
  }
  const consumer = new GroupConsumer(fake.cluster(), { groupId: "g" });
  const before = process.threadCpuUsage();
  const read = async (): Promise<void> => {
    let left = RECORDS;
    for await (const batch of consumer.batches(topic("t"))) {
      for (const _ of batch) left--;
      if (left === 0) break;
    }
  };
  await fake.clock.runFor(read());
  // Only the sum is exact: the kernel splits it by sampling.
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000;
}

test("GroupConsumer reads from 500 partitions at the cost of one", async () => {
  await cpuMs(1);
  let one = Math.min(await cpuMs(1), await cpuMs(1));
  let many = await cpuMs(500);
  // Compilation and other processes can only add time, so the lowest times count.
  for (let round = 1; round < ROUNDS_MAX && many >= 5 * one; round++) {
    one = Math.min(one, await cpuMs(1));
    many = Math.min(many, await cpuMs(500));
  }
  // Requests that name 500 partitions, and the fake broker that reads them, are in it.
  assert.ok(many < 5 * one, `${many.toFixed()} ms of 500, ${one.toFixed()} ms of one`);
});

test.run();
