// Share groups on two brokers, and the permissions that these need for state, lag and dead letters.

import { CONFIG_RESOURCE, topicNamed } from "@odradek/metadata";
import { errorName } from "@odradek/protocol/errors";
import { AlterShareGroupOffsets } from "@odradek/protocol/messages/alter_share_group_offsets";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DeleteGroups } from "@odradek/protocol/messages/delete_groups";
import { DeleteShareGroupOffsets } from "@odradek/protocol/messages/delete_share_group_offsets";
import { DeleteShareGroupState } from "@odradek/protocol/messages/delete_share_group_state";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { IncrementalAlterConfigs } from "@odradek/protocol/messages/incremental_alter_configs";
import { Produce } from "@odradek/protocol/messages/produce";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { House } from "../../simulation/node/house.ts";
import { allow, CLIENTS, SECOND, settingsOf, startSecond } from "./brokers.ts";
import { Client, errorsIn } from "./client.ts";

const test = suite("access control of brokers for share groups");

const ACCEPT = 1;
const REJECT = 3;
/** Longer than the backoff between two attempts to write a dead letter. */
const RETRY_MS = 12_000;

/** Broker 2 leads t-0 and broker 1 t-1, with one record each. Brokers have only ClusterAction. */
async function startQueue() {
  const first = new House({ settings: settingsOf("node-1") });
  await first.start();
  const admin = await Client.connect({ house: first, port: CLIENTS, user: "admin" });
  await allow(admin, "Allow User:ANONYMOUS ClusterAction Cluster kafka-cluster");
  await allow(admin, "Allow User:alice Read Group g", "Allow User:alice Read Topic t");
  const second = await startSecond(first);
  const assignments = [2, 1].map((id, partitionIndex) => ({ partitionIndex, brokerIds: [id] }));
  const topic = { name: "t", numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
  const topicId = (await admin.ask(CreateTopics, 7, { topics: [topic] })).topics[0]?.topicId;
  assert.ok(topicId);
  await admin.ask(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ["g"] });
  await first.pass(5000);
  const remote = await Client.connect({ house: second, port: CLIENTS, user: "admin" });
  const records = buildBatch([{ value: Uint8Array.of(1), timestamp: 0 }]);
  for (const [index, leader] of [remote, admin].entries()) {
    const topicData = [{ name: "t", partitionData: [{ index, records }] }];
    const produced = await leader.ask(Produce, 9, { acks: 1, timeoutMs: 1000, topicData });
    assert.equal(errorsIn(produced), []);
  }
  const atStart = (partitionIndex: number) => ({ partitionIndex, startOffset: 0n });
  const found = await admin.ask(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ["g"] });
  const coordinator = found.coordinators[0]?.host === SECOND ? remote : admin;
  const topics = [{ topicName: "t", partitions: [0, 1].map(atStart) }];
  const createGroup = async (): Promise<void> => {
    const reset = await coordinator.ask(AlterShareGroupOffsets, 0, { groupId: "g", topics });
    assert.equal(errorsIn(reset), []);
  };
  await createGroup();
  return { first, second, admin, remote, coordinator, topicId, createGroup };
}

/** The lag of t-0, or its error. */
async function lagAt(client: Client): Promise<bigint | string> {
  const groups = [{ groupId: "g", topics: [{ topicName: "t", partitions: [0] }] }];
  const response = await client.ask(DescribeShareGroupOffsets, 1, { groups });
  const { errorCode = -1, lag = 0n } = response.groups[0]?.topics[0]?.partitions[0] ?? {};
  return errorCode === 0 ? lag : errorName(errorCode);
}

async function configure(admin: Client, resource: [number, string], set: [string, string]) {
  const configs = [{ name: `errors.deadletterqueue.${set[0]}`, configOperation: 0, value: set[1] }];
  const resources = [{ resourceType: resource[0], resourceName: resource[1], configs }];
  const request = { resources, validateOnly: false };
  assert.equal(errorsIn(await admin.ask(IncrementalAlterConfigs, 1, request)), []);
}

test("the lag of another broker's partition needs Describe for the brokers", async () => {
  const { first, second, admin } = await startQueue();
  assert.is(await lagAt(admin), "TOPIC_AUTHORIZATION_FAILED");
  assert.is(await lagAt(await Client.connect({ house: second, port: CLIENTS, user: "admin" })), 1n);
  await allow(admin, "Allow User:ANONYMOUS Describe Topic t");
  await first.pass(2000);
  assert.is(await lagAt(admin), 1n);
  await second.stop();
  await first.stop();
});

test("the state of both brokers is deleted, but not by a request for another version", async () => {
  const { first, second, admin, remote, coordinator, topicId } = await startQueue();
  const countKept = async (): Promise<number> => {
    const partitions = [0, 1].map((partition) => ({ partition, expectedVersion: 0n }));
    const request = { groupId: "g", topics: [{ topicId, partitions }] };
    const results = [];
    for (const broker of [admin, remote]) {
      results.push(...(await broker.ask(DeleteShareGroupState, 0, request)).results);
    }
    return results.flatMap((one) => one.partitions).filter((one) => one.keptVersion > 0n).length;
  };
  assert.equal([await countKept(), await countKept()], [2, 2]);
  const request = { groupId: "g", topics: [{ topicName: "t" }] };
  assert.equal(errorsIn(await coordinator.ask(DeleteShareGroupOffsets, 0, request)), []);
  assert.is(await countKept(), 0);
  await second.stop();
  await first.stop();
});

test("a member of a deleted group cannot acknowledge for a new one with the same id", async () => {
  const { first, second, coordinator, topicId, createGroup } = await startQueue();
  const connect = (house: House) => Client.connect({ house, port: CLIENTS, user: "alice" });
  const leaders = [await connect(second), await connect(first)];
  const accepted = [{ firstOffset: 0n, lastOffset: 0n, acknowledgeTypes: [ACCEPT] }];
  /** Per partition: the error of the acknowledgement, and the number of acquired ranges. */
  const fetch = async (memberId: string, shareSessionEpoch: 0 | 1): Promise<string[]> => {
    const acknowledgementBatches = shareSessionEpoch === 0 ? [] : accepted;
    const results = [];
    for (const [partitionIndex, leader] of leaders.entries()) {
      const response = await leader.ask(ShareFetch, 1, {
        ...{ groupId: "g", memberId, shareSessionEpoch, forgottenTopicsData: [] },
        ...{ maxWaitMs: 1000, minBytes: 1, maxRecords: 1 - shareSessionEpoch, batchSize: 1 },
        topics: [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches }] }],
      });
      const { acknowledgeErrorCode = 0, acquiredRecords = [] } =
        response.responses[0]?.partitions[0] ?? {};
      results.push(`${errorName(acknowledgeErrorCode)} ${acquiredRecords.length}`);
    }
    return results;
  };
  assert.equal(await fetch("old", 0), ["NONE 1", "NONE 1"]);
  assert.equal(errorsIn(await coordinator.ask(DeleteGroups, 2, { groupsNames: ["g"] })), []);
  await createGroup();
  assert.equal(await fetch("old", 1), Array(2).fill("NOT_LEADER_OR_FOLLOWER 0"));
  assert.equal(await fetch("new", 0), ["NONE 1", "NONE 1"]);
  await second.stop();
  await first.stop();
});

/** A broker needs no ACL for its own partitions, so the topic to write is on the other one. */
async function checkDeadLetterNeeds(operation: "Create" | "Write"): Promise<void> {
  const { first, second, admin, topicId } = await startQueue();
  if (operation === "Create") await allow(admin, "Allow User:ANONYMOUS Write Topic dlq.*");
  else {
    const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
    const configs = [{ name: "errors.deadletterqueue.group.enable", value: "true" }];
    const topic = { name: "dlq.t", numPartitions: -1, replicationFactor: -1, assignments, configs };
    assert.equal(errorsIn(await admin.ask(CreateTopics, 7, { topics: [topic] })), []);
  }
  await allow(admin, "Allow User:ANONYMOUS Describe Topic t");
  await configure(admin, [CONFIG_RESOURCE.group, "g"], ["topic.name", "dlq.t"]);
  await configure(admin, [CONFIG_RESOURCE.broker, ""], ["auto.create.topics.enable", "true"]);
  await first.pass(2000);
  const alice = await Client.connect({ house: second, port: CLIENTS, user: "alice" });
  const rejected = [{ firstOffset: 0n, lastOffset: 0n, acknowledgeTypes: [REJECT] }];
  for (const [shareSessionEpoch, acknowledgementBatches] of [[], rejected].entries()) {
    const response = await alice.ask(ShareFetch, 1, {
      ...{ groupId: "g", memberId: "a", shareSessionEpoch, forgottenTopicsData: [] },
      ...{ maxWaitMs: 1000, minBytes: 1, maxRecords: 1, batchSize: 1 },
      topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
    });
    assert.equal(errorsIn(response), []);
  }
  const progress = async (): Promise<unknown[]> => {
    await first.pass(RETRY_MS);
    const image = first.node?.controller.image;
    return [image && topicNamed(image, "dlq.t") !== undefined, await lagAt(admin)];
  };
  assert.equal(await progress(), [operation === "Write", 1n]);
  await allow(admin, `Allow User:ANONYMOUS ${operation} Topic dlq.*`);
  assert.equal(await progress(), [true, 0n]);
  await second.stop();
  await first.stop();
}

test("a dead letter waits until the brokers may create its topic", () =>
  checkDeadLetterNeeds("Create"));

test("a dead letter waits until the brokers may write to its topic", () =>
  checkDeadLetterNeeds("Write"));

test("closing the session on one broker keeps the member's locks on the other", async () => {
  const { first, second, topicId } = await startQueue();
  const connect = (house: House) => Client.connect({ house, port: CLIENTS, user: "alice" });
  const leaders = [await connect(second), await connect(first)] as const;
  const deliveryCounts = async (memberId: string, partitionIndex: 0 | 1, shareSessionEpoch = 0) => {
    const response = await leaders[partitionIndex].ask(ShareFetch, 1, {
      ...{ groupId: "g", memberId, shareSessionEpoch, forgottenTopicsData: [] },
      ...{ maxWaitMs: 1000, minBytes: 1, maxRecords: 1, batchSize: 1 },
      topics: [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches: [] }] }],
    });
    assert.equal(errorsIn(response), []);
    const acquired = response.responses[0]?.partitions[0]?.acquiredRecords ?? [];
    return acquired.map(({ deliveryCount }) => deliveryCount);
  };
  assert.equal([await deliveryCounts("a", 0), await deliveryCounts("a", 1)], [[1], [1]]);
  await deliveryCounts("a", 0, -1);
  assert.equal([await deliveryCounts("b", 0), await deliveryCounts("b", 1)], [[2], []]);
  await second.stop();
  await first.stop();
});

test.run();
