// A group coordinator that has lost contact with the controller returns no outdated stable offsets.
// Runs in test:full.

import { sleep } from "@odradek/base";
import { Admin, unwrap } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { AlterPartitionReassignments } from "@odradek/protocol/messages/alter_partition_reassignments";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Properties } from "../node/properties.ts";
import { BROKERS, CONTROLLER, ScriptedCluster } from "./scripted_cluster.ts";

const test = suite("a former group coordinator");

/** Broker 1 is the coordinator, and the group has committed offset 1. */
async function committedGroup(replicas = [1, 2, 3], settings: Properties = {}) {
  const nodes = new ScriptedCluster(1, { "offsets.topic.num.partitions": 1, ...settings });
  for (const id of [CONTROLLER, ...BROKERS]) await nodes.start(id);
  const cluster = nodes.connect("client");
  const drafts = ["t", "__consumer_offsets"].map((name) => ({ name, replicas: [replicas] }));
  (await nodes.within(new Admin(cluster).createTopics(drafts)))?.forEach(unwrap);
  await nodes.until("t exists", () => nodes.replica(1, "t") !== undefined);
  const topic = { name: "t", topicId: nodes.replica(1, "t")?.topicId as never };
  const commit = (node: number, committedOffset: bigint) =>
    nodes.until("the offset is committed", async () => {
      const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: "" }];
      const request = { groupId: "g", memberId: "", topics: [{ ...topic, partitions }] };
      const { topics } = await cluster.ask({ node }, OffsetCommit, request);
      return topics[0]?.partitions[0]?.errorCode === 0;
    });
  const fetchFromFirst = async (requireStable: boolean) => {
    const request = { groups: [{ groupId: "g", topics: null }], requireStable };
    const response = await nodes.within(cluster.ask({ node: 1 }, OffsetFetch, request));
    const [group] = response?.groups ?? [];
    return group?.topics[0]?.partitions[0]?.committedOffset ?? errorName(group?.errorCode ?? -1);
  };
  const cutOff = (ids: number[]) =>
    nodes.world.network.sever((...ends) => {
      const isEnd = (id: number) => ends.some((end) => end.startsWith(`node-${id}.`));
      return isEnd(1) && ids.some(isEnd);
    });
  await commit(1, 1n);
  return { nodes, cluster, cutOff, commit, fetchFromFirst };
}

for (const [from, ids] of [
  ["all nodes", [2, 3, CONTROLLER]],
  ["the controller", [CONTROLLER]],
  ["its successor's side", [2, CONTROLLER]],
] as const) {
  test(`one that is cut off from ${from} sends fetches of stable offsets elsewhere`, async () => {
    const { commit, fetchFromFirst, cutOff } = await committedGroup();
    cutOff([...ids]);
    await commit(2, 2n);
    assert.is(await fetchFromFirst(true), "NOT_COORDINATOR");
    assert.is(await fetchFromFirst(false), 1n, "tools can still read its offsets");
  });
}

for (const isLastInSync of [false, true]) {
  const which = isLastInSync ? "the last in-sync replica" : "a coordinator";
  test(`${which} that is fenced early returns no outdated offsets`, async () => {
    const timeouts = { "broker.session.timeout.ms": 60_000, "broker.heartbeat.interval.ms": 8000 };
    const settings = { ...timeouts, "replica.lag.time.max.ms": 2000, "min.insync.replicas": 2 };
    const group = await committedGroup([1, 2, 3], settings);
    const { nodes, cluster, commit, fetchFromFirst, cutOff } = group;
    await nodes.within(sleep(nodes.world.clock, 2000));
    if (isLastInSync) {
      cutOff([2, 3]);
      // A follower leaves the ISR only if it lacks a record.
      const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: "" }];
      const topics = [{ name: "t", topicId: nodes.replica(1, "t")?.topicId as never, partitions }];
      const request = { groupId: "g", memberId: "", topics };
      await nodes.within(cluster.ask({ node: 1 }, OffsetCommit, request));
      const isAlone = () => nodes.replica(1, "__consumer_offsets")?.inSyncCount === 1;
      await nodes.until("1 is the last in-sync replica", isAlone);
    }
    // A firewall rejects the connections of the cluster, and then admits the client again.
    nodes.world.network.unplug((owner) => owner.startsWith("node-1."), { isRefused: true });
    cutOff([]);
    const startMs = nodes.world.clock.monotonic();
    const successor = () =>
      [2, 3].find((id) => nodes.replica(id, "__consumer_offsets")?.role === "leader");
    await nodes.until("1 is replaced", () => successor() !== undefined);
    await commit(successor() as number, 2n);
    assert.ok(nodes.world.clock.monotonic() - startMs < 4000, "it was fenced early");
    cutOff([2, 3, CONTROLLER]);
    nodes.world.network.unplug(() => false);
    assert.is(await fetchFromFirst(true), "COORDINATOR_LOAD_IN_PROGRESS");
  });
}

for (const replicas of [[1], [1, 2, 3]]) {
  test(`a coordinator with replicas ${replicas} keeps serving without a controller`, async () => {
    const { nodes, commit, fetchFromFirst } = await committedGroup(replicas);
    nodes.crash(CONTROLLER, { isLost: true });
    await nodes.within(sleep(nodes.world.clock, 20_000));
    await commit(1, 2n);
    assert.is(await fetchFromFirst(true), 2n);
  });
}

test("a follower whose replica was reassigned confirms nothing", async () => {
  const { nodes, commit, fetchFromFirst, cutOff, cluster } = await committedGroup([1, 2]);
  cutOff([CONTROLLER]);
  await commit(2, 2n);
  const topics = [
    { name: "__consumer_offsets", partitions: [{ partitionIndex: 0, replicas: [3] }] },
  ];
  await nodes.within(cluster.ask({ node: 2 }, AlterPartitionReassignments, { topics }));
  await commit(3, 3n);
  await nodes.until("2 has no replica", () => nodes.replica(2, "__consumer_offsets") === undefined);
  assert.is(await fetchFromFirst(true), "NOT_COORDINATOR");
});

for (const controller of ["the same", "a restarted"]) {
  test(`${controller} controller does not unfence one whose metadata is outdated`, async () => {
    const { nodes, commit, fetchFromFirst, cutOff } = await committedGroup();
    const resumeDisk = nodes.machine(1).disk.faults.hang("/data/__cluster_metadata-0");
    cutOff([CONTROLLER]);
    await commit(2, 2n);
    if (controller === "a restarted") nodes.crash(CONTROLLER);
    cutOff([]);
    for (let i = 0; i < 40; i++) {
      await nodes.within(sleep(nodes.world.clock, 200));
      assert.is(await fetchFromFirst(true), "NOT_COORDINATOR");
    }
    resumeDisk();
    await nodes.until("1 is in sync", () => nodes.replica(2, "t")?.inSyncCount === 3, 3000);
  });
}

test("followers that do not respond delay the error by less than a second", async () => {
  const { nodes, commit, fetchFromFirst, cutOff } = await committedGroup();
  cutOff([2, 3, CONTROLLER]);
  await commit(2, 2n);
  const startMs = nodes.world.clock.monotonic();
  assert.is(await fetchFromFirst(true), "NOT_COORDINATOR");
  assert.ok(nodes.world.clock.monotonic() - startMs < 1000);
});

test("a silent follower does not hide the later epoch that another has seen", async () => {
  const { nodes, commit, fetchFromFirst, cutOff } = await committedGroup();
  cutOff([2, CONTROLLER]);
  await commit(2, 2n);
  const startMs = nodes.world.clock.monotonic();
  assert.is(await fetchFromFirst(true), "NOT_COORDINATOR");
  assert.ok(nodes.world.clock.monotonic() - startMs < 400);
});

test("clients stay with an unconfirmed coordinator until its session ends", async () => {
  const { nodes, fetchFromFirst, cutOff } = await committedGroup();
  cutOff([2, 3, CONTROLLER]);
  const results = new Set<unknown>();
  for (let i = 0; i < 40 && !results.has("NOT_COORDINATOR"); i++) {
    results.add(await fetchFromFirst(true));
    await nodes.within(sleep(nodes.world.clock, 250));
  }
  assert.equal([...results], ["COORDINATOR_LOAD_IN_PROGRESS", "NOT_COORDINATOR"]);
});

test.run();
