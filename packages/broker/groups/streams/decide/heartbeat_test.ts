// Heartbeats of streams groups: epochs, statuses, static members and reconciliation.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { imageWith } from "../../../testing/groups/consumer_bench.ts";
import {
  holding,
  StreamsBench,
  type StreamsOutcome,
  TEST_TOPOLOGY,
} from "../../../testing/groups/streams_bench.ts";

const test = suite("streams heartbeat");

const STANDBY = { "group.streams.num.standby.replicas": "1" };
const brief = ({ epoch, tasks, statuses }: StreamsOutcome): unknown[] => [
  epoch,
  tasks,
  ...statuses,
];

test("a task moves only after its owner has released it", () => {
  const bench = new StreamsBench();
  assert.equal(brief(bench.joinAs("a")), [2, "0,1,2,3|"]);
  assert.equal(brief(bench.joinAs("b")), [3, "|"]);
  assert.equal(brief(bench.beat("a")), [2, "0,1|"]);
  assert.equal(brief(bench.beat("a")), [2, null]);
  assert.equal(brief(bench.beat("b")), [3, null]);
  assert.equal(brief(bench.beat("a", holding([0, 1]))), [3, null]);
  assert.equal(brief(bench.beat("b")), [3, "2,3|"]);
  const end = bench.log.length;
  bench.beat("a");
  assert.is(bench.log.length, end);
});

test("a standby stays until it becomes active, without a revocation", () => {
  const bench = new StreamsBench(STANDBY);
  bench.joinPair();
  bench.beat("a", holding([0, 1], [2, 3]));
  bench.leave("a");
  assert.equal(brief(bench.beat("b", holding([2, 3], [0, 1]))), [4, "0,1,2,3|"]);
});

test("a member that has missed a response gets its tasks again", () => {
  const bench = new StreamsBench();
  bench.joinPair();
  assert.equal(brief(bench.beat("b", holding([]))), [3, "2,3|"]);
  bench.leave("b");
  bench.beat("a");
  assert.equal(brief(bench.beat("a", { memberEpoch: 3, ...holding([0, 1]) })), [4, "0,1,2,3|"]);
});

test("a fenced member joins again with its id and epoch 0, even in a full group", () => {
  const bench = new StreamsBench({ "group.streams.max.size": "2" });
  bench.joinPair();
  for (const fields of [
    { memberEpoch: 4 },
    { memberEpoch: 2 },
    { memberEpoch: 2, ...holding([2]) },
  ]) {
    assert.is(bench.beat("a", fields).error, "FENCED_MEMBER_EPOCH");
  }
  assert.equal(brief(bench.joinAs("a")), [3, "0,1|"]);
  assert.is(bench.joinAs("c").error, "GROUP_MAX_SIZE_REACHED");
});

test("a rejected heartbeat changes nothing", () => {
  const bench = new StreamsBench();
  assert.is(bench.beat("a", { memberEpoch: 1 }).error, "GROUP_ID_NOT_FOUND");
  bench.joinAs("a");
  const { state } = bench;
  assert.is(bench.beat("a", { rackId: "r", ...holding([4]) }).error, "INVALID_REQUEST");
  assert.is(bench.leave("z", { shutdownApplication: true }).error, "UNKNOWN_MEMBER_ID");
  assert.is(
    bench.joinAs("b", { topology: { ...TEST_TOPOLOGY, epoch: 1 } }).error,
    "INVALID_REQUEST",
  );
  assert.is(bench.state, state);
});

test("a group runs only while its topics exist with the right partition counts", () => {
  const bench = new StreamsBench();
  bench.image = imageWith({});
  assert.equal(brief(bench.joinAs("a")), [2, "|", 1]);
  bench.image = imageWith({ t: 2 });
  const { reply, statuses } = bench.beat("a");
  assert.equal(statuses, [3]);
  assert.equal(
    reply?.missingTopics?.map(({ name, partitions }) => [name, partitions]),
    [["l", 2]],
  );
  bench.image = imageWith({ t: 2, l: 2 });
  assert.equal(brief(bench.beat("a")), [4, "0,1|"]);
  bench.image = imageWith({ t: 2, l: 2, u: 1 });
  assert.equal(brief(bench.beat("a")), [4, null]);
  bench.image = imageWith({ t: 3, l: 2 });
  assert.equal(brief(bench.beat("a")), [4, "|", 2]);
  assert.is(bench.describe().groupState, "NotReady");
});

test("statuses come in Kafka's order", () => {
  const bench = new StreamsBench({ "group.streams.initial.rebalance.delay.ms": "10" });
  bench.image = imageWith({});
  bench.setGroupConfig({ "streams.rack.aware.assignment.tags": "zone" });
  bench.joinAs("a", { topology: { ...TEST_TOPOLOGY, epoch: 1 }, shutdownApplication: true });
  assert.equal(bench.joinAs("b").statuses, [0, 5, 1, 4, 6]);
  assert.equal(
    bench.beat("b", { clientTags: [{ key: "zone", value: "z" }] }).statuses,
    [0, 5, 1, 4],
  );
});

test("a shutdown request lasts until the group is empty", () => {
  const bench = new StreamsBench();
  bench.joinPair();
  bench.leave("a", { shutdownApplication: true });
  assert.equal(bench.beat("b").statuses, [4]);
  bench.leave("b", { shutdownApplication: true });
  assert.equal(bench.joinAs("c").statuses, []);
});

test("group configs set the intervals and the number of standbys", () => {
  const bench = new StreamsBench();
  bench.joinPair();
  bench.setGroupConfig({
    "streams.heartbeat.interval.ms": "6000",
    "streams.session.timeout.ms": "50000",
    "streams.num.standby.replicas": "2",
  });
  const outcome = bench.beat("a");
  assert.equal([...brief(outcome), outcome.reply?.heartbeatIntervalMs], [4, "0,1|2,3", 6000]);
  bench.pass(49_999);
  assert.is(bench.streams.members.size, 1);
});

test("a static member keeps its tasks while it is away, until its session ends", () => {
  const bench = new StreamsBench();
  bench.joinPair({ instanceId: "i" });
  assert.is(bench.joinAs("c", { instanceId: "i" }).error, "UNRELEASED_INSTANCE_ID");
  bench.beat("a", { memberEpoch: -2, instanceId: "i" });
  assert.equal(brief(bench.joinAs("c", { instanceId: "i", processId: "p-a" })), [3, "0,1|"]);
  assert.is(bench.beat("a", { memberEpoch: 3, instanceId: "i" }).error, "FENCED_INSTANCE_ID");
  bench.beat("c", { memberEpoch: -2, instanceId: "i" });
  bench.pass(44_000);
  assert.equal(brief(bench.beat("b")), [3, null]);
  bench.pass(1000);
  assert.equal(brief(bench.beat("b")), [4, "0,1,2,3|"]);
});

test("a restarted static member does not inherit a rack or client tags", () => {
  const bench = new StreamsBench();
  bench.joinAs("a", { instanceId: "i", rackId: "r", clientTags: [{ key: "k", value: "v" }] });
  bench.beat("a", { memberEpoch: -2, instanceId: "i" });
  bench.joinAs("b", { instanceId: "i", rackId: null, clientTags: null });
  const { rackId, clientTags } = bench.streams.members.get("b")?.metadata ?? {};
  assert.equal([rackId, clientTags], [null, []]);
});

test("a known member that takes over an instance id is removed first", () => {
  const bench = new StreamsBench();
  bench.joinPair({ instanceId: "i" });
  bench.beat("a", { memberEpoch: -2, instanceId: "i" });
  assert.equal(brief(bench.joinAs("b", { instanceId: "i", processId: "p-a" })), [4, "0,1,2,3|"]);
});

test("a static member rejoins with its id after it was fenced or missed the response", () => {
  const bench = new StreamsBench();
  bench.joinPair({ instanceId: "i" });
  assert.is(bench.beat("a", { memberEpoch: 9, instanceId: "i" }).error, "FENCED_MEMBER_EPOCH");
  assert.equal(brief(bench.joinAs("a", { instanceId: "i" })), [3, "0,1|"]);
});

test.run();
