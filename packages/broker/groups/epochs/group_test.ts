// What consumer and streams groups have in common: the range of epochs, and heartbeat intervals.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import { ConsumerGroupBench, imageWith, owning } from "../../testing/groups/consumer_bench.ts";
import { loadedFrom } from "../../testing/groups/kafka_replay.ts";
import { holding, StreamsBench } from "../../testing/groups/streams_bench.ts";
import { withGroup } from "../state.ts";

const test = suite("group epochs");

const NEAR_OVERFLOW = 2 ** 31 - 1000;
const SHORT_INTERVAL = { "odradek.group.rebalance.heartbeat.interval.ms": "200" };

test("a consumer group restarts its epochs before they overflow, and keeps its offsets", () => {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a");
  bench.commit(["t0"], { memberId: "a", generation: 2 });
  bench.state = withGroup(bench.state, { ...bench.consumer, epoch: NEAR_OVERFLOW });
  const { epoch } = bench.joinAs("b");
  bench.pass(2000);
  bench.ask({ type: "expire", groupId });
  assert.equal([bench.beat("b", epoch).error, bench.due.size], ["UNKNOWN_MEMBER_ID", 0]);
  const rejoined = bench.joinAs("b");
  assert.equal([rejoined.epoch, rejoined.assigned?.length], [2, 4]);
  bench.restart();
  assert.equal([bench.consumer.epoch, bench.memberIds, bench.committed], [2, ["b"], ["t 0"]]);
});

test("a streams group restarts its epochs before they overflow", () => {
  const bench = new StreamsBench();
  bench.joinAs("a");
  const metadata = { ...bench.streams.metadata, epoch: NEAR_OVERFLOW };
  bench.state = withGroup(bench.state, { ...bench.streams, metadata });
  bench.joinAs("b");
  bench.ask({ type: "expire", groupId });
  assert.equal([bench.beat("b").error, bench.due.size], ["UNKNOWN_MEMBER_ID", 0]);
  const rejoined = bench.joinAs("b");
  assert.equal([rejoined.epoch, rejoined.tasks], [2, "0,1,2,3|"]);
});

/** A crash has ended the deletion of the empty group after the tombstone of its assignment. */
function halfDelete(bench: ConsumerGroupBench | StreamsBench): void {
  bench.ask({ type: "deleteGroup", groupId });
  const last = bench.log.findLastIndex(({ type }) => type.endsWith("TargetAssignmentMetadata"));
  bench.state = loadedFrom(bench.log.slice(0, last + 1));
}

test("a member that waits for the assignment of a half-deleted group gets a positive epoch", () => {
  const consumers = new ConsumerGroupBench();
  consumers.joinAs("a");
  consumers.beat("a", -1);
  halfDelete(consumers);
  consumers.image = imageWith({ t: 10_000 });
  const streams = new StreamsBench({ "group.streams.initial.rebalance.delay.ms": "3000" });
  streams.joinAs("a");
  streams.leave("a");
  halfDelete(streams);
  assert.equal([consumers.joinAs("b").epoch, streams.joinAs("b").epoch], [1, 1]);
});

test("consumers get the rebalance interval until a normal one after the last assignment", () => {
  const bench = new ConsumerGroupBench(SHORT_INTERVAL);
  const intervalOf = (...args: Parameters<typeof bench.beat>) =>
    bench.beat(...args).reply?.heartbeatIntervalMs;
  assert.is(bench.joinAs("a").reply?.heartbeatIntervalMs, 200);
  bench.pass(5000);
  assert.is(intervalOf("a", 2), 5000);
  bench.joinAs("b");
  bench.pass(5000);
  assert.is(intervalOf("b", 3), 200, "it waits for partitions");
  assert.equal([intervalOf("a", 2, owning([])), intervalOf("b", 3)], [5000, 5000]);
});

test("stream threads get the rebalance interval during the initial delay and a rebalance", () => {
  const delay = { "group.streams.initial.rebalance.delay.ms": "3000" };
  const bench = new StreamsBench({ ...SHORT_INTERVAL, ...delay });
  assert.is(bench.joinAs("a").reply?.heartbeatIntervalMs, 200);
  bench.pass(8000);
  assert.is(bench.beat("a").reply?.heartbeatIntervalMs, 5000);
  assert.is(bench.joinAs("b").reply?.heartbeatIntervalMs, 200);
  bench.pass(5000);
  assert.is(bench.beat("a", holding([0, 1])).reply?.heartbeatIntervalMs, 5000);
});

test.run();
