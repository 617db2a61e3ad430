// What the handlers of share groups add to the coordinator: validation, ACLs and lag.

import { Fault, nodeId, ZERO_UUID } from "@odradek/base";
import { SHARE_VERSION } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, type Hooks } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { AlterShareGroupOffsets } from "@odradek/protocol/messages/alter_share_group_offsets";
import { DeleteShareGroupOffsets } from "@odradek/protocol/messages/delete_share_group_offsets";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import type { ListOffsetsRequest } from "@odradek/protocol/messages/list_offsets";
import { ShareGroupDescribe } from "@odradek/protocol/messages/share_group_describe";
import { ShareGroupHeartbeat } from "@odradek/protocol/messages/share_group_heartbeat";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { GroupCommand, GroupQuery } from "../groups/commands.ts";
import { answerGroups } from "../groups/decide.ts";
import { fakePartitions } from "../testing/fake_partitions.ts";
import { TEST_GROUP } from "../testing/group_bench.ts";
import { topicIdOf } from "../testing/groups/consumer_bench.ts";
import {
  ShareGroupBench,
  type ShareHeartbeatFields,
  shareHeartbeat,
} from "../testing/groups/share_bench.ts";
import { clusterImage } from "../testing/images.ts";
import { answerOf, denying } from "../testing/requests.ts";
import { alterShareGroupOffsetsEndpoint } from "./alter_share_group_offsets.ts";
import { deleteShareGroupOffsetsEndpoint } from "./delete_share_group_offsets.ts";
import { describeShareGroupOffsetsEndpoint } from "./describe_share_group_offsets.ts";
import type { Services } from "./services.ts";
import { shareGroupDescribeEndpoint } from "./share_group_describe.ts";
import { shareGroupHeartbeatEndpoint } from "./share_group_heartbeat.ts";

const test = suite("requests/share_groups");

/** This is broker 1, whose partitions end at 10. Those of broker 2 end at 20; broker 3 is down. */
const IMAGE = clusterImage({
  topics: [
    { name: "t", id: topicIdOf("t"), partitions: [1, 2, 3, -1].map((leader) => ({ leader })) },
    { name: "u", id: topicIdOf("u"), partitions: [{ leader: 1 }] },
  ],
} as Parameters<typeof clusterImage>[0]);

const links = {
  async ask(broker: number, _: unknown, { body }: { body: ListOffsetsRequest }) {
    if (broker === 3) throw new Fault("network", "Cannot connect");
    const topics = body.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((one) => ({ ...one, errorCode: 0, offset: 20n })),
    }));
    return { topics };
  },
};

/** Sends requests to the handlers of one broker. */
class Broker {
  readonly bench: ShareGroupBench;
  readonly limits: string[] = [];
  hooks: Hooks = allowAll;
  isEnabled = true;

  constructor(config: Record<string, string> = {}) {
    this.bench = new ShareGroupBench(config);
    this.bench.image = IMAGE;
  }

  get #services(): Services {
    const { bench, hooks } = this;
    const features = new Map(this.isEnabled ? [[SHARE_VERSION, 1]] : []);
    const groups = {
      async ask(_: string, command: GroupCommand) {
        const call = bench.ask(command);
        await bench.settle();
        const { error = "NONE", body } = bench.answers.get(call) ?? {};
        if (body === undefined) throw new Refusal(error);
        return body;
      },
      query: async (_: string, query: GroupQuery) => answerGroups(bench.state, query),
    };
    return {
      ...{ groups, hooks, links, nodeId: nodeId(1), config: configOf({}) },
      image: () => ({ ...bench.image, features }),
      shareState: bench.shareState,
      partitions: fakePartitions({
        offsets: () => ({ timestamp: -1, offset: 10, leaderEpoch: 0 }),
      }),
      bounds: { met: (limit: string) => void this.limits.push(limit) },
    } as unknown as Services;
  }

  join(fields: ShareHeartbeatFields = {}) {
    const body = shareHeartbeat("a", 0, { subscribedTopicNames: ["t"], ...fields }).request;
    const endpoint = shareGroupHeartbeatEndpoint(this.#services);
    return answerOf(ShareGroupHeartbeat, endpoint, { version: 1, body });
  }

  async describe(groupId = TEST_GROUP) {
    const body = { groupIds: [groupId], includeAuthorizedOperations: false };
    const endpoint = shareGroupDescribeEndpoint(this.#services);
    return (await answerOf(ShareGroupDescribe, endpoint, { version: 1, body })).groups[0];
  }

  /** Sets the start offset of all four partitions of each topic. */
  alter(topics: string, startOffset: bigint, groupId = TEST_GROUP) {
    const partitions = [0, 1, 2, 3].map((partitionIndex) => ({ partitionIndex, startOffset }));
    const body = { groupId, topics: [...topics].map((topicName) => ({ topicName, partitions })) };
    const endpoint = alterShareGroupOffsetsEndpoint(this.#services);
    return answerOf(AlterShareGroupOffsets, endpoint, { version: 0, body });
  }

  delete(topics: string, groupId = TEST_GROUP) {
    const body = { groupId, topics: [...topics].map((topicName) => ({ topicName })) };
    const endpoint = deleteShareGroupOffsetsEndpoint(this.#services);
    return answerOf(DeleteShareGroupOffsets, endpoint, { version: 0, body });
  }

  /** The error, or a line per partition. `named` has partition 0 of each topic; null: all. */
  async offsets(named: string | null, groupId = TEST_GROUP): Promise<string[] | string> {
    const topics =
      named === null ? null : [...named].map((topicName) => ({ topicName, partitions: [0] }));
    const endpoint = describeShareGroupOffsetsEndpoint(this.#services);
    const request = { version: 1, body: { groups: [{ groupId, topics }] } };
    const [group] = (await answerOf(DescribeShareGroupOffsets, endpoint, request)).groups;
    if (group?.errorCode !== 0) return errorName(group?.errorCode ?? -1);
    return group.topics.flatMap(({ topicName, topicId, partitions }) =>
      partitions.map(({ partitionIndex, startOffset, lag, errorCode }) => {
        const name = `${topicName}${partitionIndex}${topicId === ZERO_UUID ? "?" : ""}`;
        return `${name} ${errorCode === 0 ? `${startOffset} lag ${lag}` : errorName(errorCode)}`;
      }),
    );
  }
}

test("an invalid heartbeat gets INVALID_REQUEST, with a null member id and zeros", async () => {
  const broker = new Broker();
  const invalid: ShareHeartbeatFields[] = [
    ...[{ memberId: "" }, { memberId: "m".repeat(37) }, { groupId: "" }, { rackId: "" }],
    ...[{ memberEpoch: -2 }, { subscribedTopicNames: null }, { subscribedTopicNames: [] }],
  ];
  for (const fields of invalid) {
    const { errorCode, memberId, memberEpoch, heartbeatIntervalMs } = await broker.join(fields);
    assert.equal([errorCode, memberId, memberEpoch, heartbeatIntervalMs], [42, null, 0, 0]);
  }
  assert.is((await broker.join({ memberId: "m".repeat(36) })).errorCode, 0);
});

test("the errors of a heartbeat come in Kafka's order", async () => {
  const broker = new Broker();
  const errorOf = async (memberId: string) =>
    (await broker.join({ memberId, rackId: "" })).errorCode;
  broker.hooks = denying(`Read Group ${TEST_GROUP}`, "Describe Topic t");
  assert.is(await errorOf(""), 30);
  broker.hooks = denying("Describe Topic t");
  assert.equal([await errorOf(""), await errorOf("a")], [42, 29]);
});

test("a full group is reported as a limit", async () => {
  const broker = new Broker({ "group.share.max.size": "1" });
  await broker.join();
  assert.is((await broker.join({ memberId: "b" })).errorCode, 81);
  assert.equal(broker.limits, ["group.share.max.size"]);
});

test("with share.version 0, all requests get UNSUPPORTED_VERSION", async () => {
  const broker = new Broker();
  broker.isEnabled = false;
  const responses = [broker.join(), broker.describe(), broker.alter("t", 0n), broker.delete("t")];
  for (const response of await Promise.all(responses)) {
    assert.is(response?.errorCode, 35);
    assert.match(response?.errorMessage ?? "", "--feature share.version=2");
  }
  assert.is(await broker.offsets(null), "UNSUPPORTED_VERSION");
});

test("ShareGroupDescribe names the assigned topics, and needs Describe on them", async () => {
  const broker = new Broker();
  assert.is((await broker.describe(""))?.errorCode, 24);
  assert.is((await broker.describe())?.errorCode, 69);
  await broker.join();
  await broker.join();
  const { groupState, assignorName, members = [] } = (await broker.describe()) ?? {};
  const topicName = members[0]?.assignment.topicPartitions[0]?.topicName;
  assert.equal([groupState, assignorName, topicName], ["Stable", "simple", "t"]);
  broker.hooks = denying("Describe Topic t");
  assert.is((await broker.describe())?.errorCode, 29);
});

test("the lag is the leader's end offset minus the start offset and the done records", async () => {
  const broker = new Broker();
  await broker.alter("t", 12n);
  const done = { stateEpoch: 1, leaderEpoch: 0, startOffset: 12, deliveryCompleteCount: 3 };
  broker.bench.shareState.stored.set("t1", done);
  assert.equal(await broker.offsets(null), [
    "t0 12 lag -2",
    "t1 12 lag 5",
    "t2 LEADER_NOT_AVAILABLE",
    "t3 LEADER_NOT_AVAILABLE",
  ]);
  broker.bench.shareState.unavailable.add("t0");
  assert.equal(await broker.offsets("t"), ["t0 COORDINATOR_NOT_AVAILABLE"]);
});

test("unknown groups and topics, and undecided partitions, have offset -1", async () => {
  const broker = new Broker();
  assert.equal(await broker.offsets(null), []);
  assert.equal(await broker.offsets("xu"), ["u0 -1 lag -1", "x0? -1 lag -1"]);
  await broker.join({ subscribedTopicNames: ["u"] });
  assert.equal(await broker.offsets(null), ["u0 -1 lag -1"]);
});

test("denied topics are hidden if none are named, and are not altered or deleted", async () => {
  const broker = new Broker();
  await broker.alter("tu", 1n);
  broker.hooks = denying("Describe Topic t");
  assert.equal(await broker.offsets(null), ["u0 1 lag 9"]);
  assert.equal(await broker.offsets("t"), ["t0? TOPIC_AUTHORIZATION_FAILED"]);
  broker.hooks = denying("Read Topic t");
  const altered = (await broker.alter("tux", 2n)).responses;
  const codes = altered.map(({ topicName, partitions }) => topicName + partitions[0]?.errorCode);
  assert.equal(codes, ["t29", "x3", "u0"]);
  const deleted = (await broker.delete("tux")).responses;
  assert.equal(
    deleted.map(({ topicName, errorCode }) => topicName + errorCode),
    ["u0", "t29", "x3"],
  );
  assert.is(broker.bench.shareState.offsets, "t0@1 t1@1 t2@1 t3@1");
});

test("the empty group id cannot be altered or deleted", async () => {
  const broker = new Broker();
  assert.is((await broker.alter("t", 0n, "")).errorCode, 24);
  assert.is((await broker.delete("t", "")).errorCode, 24);
});

test.run();
