// Lookups of offsets do not wait for a partition without a leader.

import { keyOf } from "@odradek/base";
import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { lookUpOffsets, offsetsIn, queriesFor, readLogRanges } from "./log_offsets.ts";

const test = suite("groups/log_offsets");

const ONLINE = { topic: "t", partition: 0 };
const OFFLINE = { topic: "t", partition: 1 };

test("an offline partition is reported at once, and read again after its election", async () => {
  const fake = new FakeCluster();
  const leader = fake.addTopic("t", 2).partitions[0]?.leader ?? 0;
  fake.moveLeader("t", 1, -1);
  const cluster = fake.cluster();
  const queries = queriesFor([ONLINE, OFFLINE], "latest");
  const startMs = fake.clock.monotonic();
  const ranges = await fake.clock.runFor(readLogRanges(cluster, [ONLINE, OFFLINE]));
  assert.equal([...ranges], [[keyOf(ONLINE), { start: 0, end: 0 }]]);
  const found = await fake.clock.runFor(lookUpOffsets(cluster, queries));
  assert.match(`${[...found.values()]}`, "No leader for 1 partition (t-1)");
  assert.ok(fake.clock.monotonic() - startMs < cluster.settings.callTimeoutMs / 10);
  fake.moveLeader("t", 1, leader);
  assert.is(offsetsIn(await fake.clock.runFor(lookUpOffsets(cluster, queries))).size, 2);
});

test.run();
