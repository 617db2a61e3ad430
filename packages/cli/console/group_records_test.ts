// What `consume --group` commits when it stops within a batch.

import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ConsumeFlags } from "./consume_flags.ts";
import { groupRecords } from "./group_records.ts";

const test = suite("console/group_records");

/** Consumes five records, and returns the committed offset. */
async function committedAfter(flags: object, print: (offset: number) => void) {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const cluster = fake.cluster();
  const producer = cluster.producer();
  const sends = [..."abcde"].map((value) => producer.send({ topic: "t", value }));
  await fake.clock.runFor(Promise.all(sends));
  const consumer = cluster.consumer("g");
  const consume = async () => {
    const records = groupRecords(consumer, flags as ConsumeFlags, new AbortController().signal);
    for await (const batch of records) for (const { offset } of batch) print(offset);
  };
  await fake.clock.runFor(consume().catch((error) => assert.instance(error, RangeError)));
  await fake.clock.runFor(consumer.close());
  return fake.group("g").offsets.get("t 0");
}

test("--max-messages commits exactly the printed records", async () => {
  for (const maxMessages of [2, 5]) {
    assert.is(await committedAfter({ include: "t.*", maxMessages }, () => undefined), maxMessages);
  }
});

test("a record that cannot be printed is not committed", async () => {
  const print = (offset: number) => {
    if (offset === 3) throw new RangeError("Cannot format it");
  };
  assert.is(await committedAfter({ topic: "t" }, print), 3);
});

test.run();
