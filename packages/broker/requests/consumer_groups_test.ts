// What the handlers of consumer groups add to the coordinator: validation, limits and ACLs.

import { nodeId, seededRandom, systemClock } from "@odradek/base";
import { GROUP_VERSION } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, type Hooks, type Logger, type RequestContext } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Coordinators } from "../coordinators/coordinators.ts";
import type { GroupCommand, GroupQuery } from "../groups/commands.ts";
import { answerGroups } from "../groups/decide.ts";
import type { GroupTypes } from "../groups/fold.ts";
import { TEST_GROUP } from "../testing/group_bench.ts";
import {
  ConsumerGroupBench,
  type HeartbeatFields,
  heartbeatCommand,
  JOIN,
} from "../testing/groups/consumer_bench.ts";
import { answerOf, denying } from "../testing/requests.ts";
import { consumerGroupDescribeEndpoint } from "./consumer_group_describe.ts";
import { consumerGroupHeartbeatEndpoint } from "./consumer_group_heartbeat.ts";
import { offsetFetchEndpoint } from "./offset_fetch.ts";
import { PatternResolver } from "./pattern_resolver.ts";

const test = suite("requests/consumer_groups");

interface Setup {
  readonly config?: Record<string, string>;
  readonly hooks?: Hooks;
  readonly features?: ReadonlyMap<string, number>;
}

function broker({ config = {}, hooks = allowAll, features }: Setup = {}) {
  const bench = new ConsumerGroupBench(config);
  const lines: string[] = [];
  const scanned = Promise.withResolvers<void>();
  const groups = {
    async ask(_: string, command: GroupCommand) {
      const { error = "NONE", body } = bench.answer(command) ?? {};
      if (command.type === "patternsResolved") scanned.resolve();
      if (body === undefined) throw new Refusal(error);
      return body;
    },
    query: async (_: string, query: GroupQuery) => answerGroups(bench.state, query),
  };
  const services = {
    groups: groups as unknown as Coordinators<GroupTypes>,
    hooks,
    config: configOf(config),
    image: () => ({ ...bench.image, features: features ?? new Map([[GROUP_VERSION, 1]]) }),
    clock: systemClock,
    nodeId: nodeId(1),
    links: { ask: () => Promise.reject(new Error("No other broker exists")), close() {} },
    random: seededRandom(1),
    logger: { warn: (...all: unknown[]) => void lines.push(`${all.at(-1)}`) } as Pick<
      Logger,
      "warn"
    >,
    bounds: { met: (bound: string) => void lines.push(bound) },
  };
  const endpoint = consumerGroupHeartbeatEndpoint(services);
  const join = (fields: HeartbeatFields = {}, version = 1) => {
    const body = heartbeatCommand("a", 0, { ...JOIN, ...fields }).request;
    return answerOf(ConsumerGroupHeartbeat, endpoint, { version, body });
  };
  const describe = async (of = hooks) => {
    const body = { groupIds: [TEST_GROUP], includeAuthorizedOperations: false };
    const describing = consumerGroupDescribeEndpoint({ ...services, hooks: of });
    return (await answerOf(ConsumerGroupDescribe, describing, { version: 1, body })).groups[0];
  };
  return { services, bench, lines, join, describe, scanned: scanned.promise };
}

test("a disabled protocol is reported with its remedy", async () => {
  const table: [Setup, RegExp][] = [
    [{ features: new Map() }, /features upgrade --feature group\.version=1/],
    [{ config: { "group.coordinator.rebalance.protocols": "classic" } }, /rebalance\.protocols/],
  ];
  for (const [setup, remedy] of table) {
    const { join, describe } = broker(setup);
    for (const response of [await join(), await describe()]) {
      assert.is(errorName(response?.errorCode ?? 0), "UNSUPPORTED_VERSION");
      assert.match(response?.errorMessage ?? "", remedy);
    }
  }
});

test("invalid and oversized heartbeats do not reach the coordinator", async () => {
  const long = "x".repeat(1025);
  const table: [HeartbeatFields, RegExp][] = [
    [{ memberId: " " }, /MemberId must not be empty/],
    [{ groupId: "" }, /GroupId must not be empty/],
    [{ memberId: long }, /MemberId has 1025 characters/],
    [{ instanceId: long }, /InstanceId has 1025 characters/],
    [{ rackId: long }, /RackId has 1025 characters/],
    [{ subscribedTopicNames: new Array(20_001).fill("t") }, /20001 topics/],
    [{ subscribedTopicNames: new Array(1000).fill(long) }, /1025000 characters/],
    [{ subscribedTopicNames: null }, /requires SubscribedTopicNames/],
    [{ topicPartitions: null }, /empty list of TopicPartitions/],
    [{ rebalanceTimeoutMs: -1 }, /requires RebalanceTimeoutMs/],
    [{ memberEpoch: -2 }, /requires an InstanceId/],
    [{ memberEpoch: -3 }, /Invalid MemberEpoch -3/],
    [{ serverAssignor: "rack-aware" }, /expected uniform or range/],
    [{ subscribedTopicRegex: "(" }, /Invalid subscription pattern/],
  ];
  const { join, bench } = broker();
  for (const [fields, message] of table)
    assert.match((await join(fields)).errorMessage ?? "", message);
  assert.is(bench.answers.size, 0);
});

test("an error that quotes the longest string still fits into the response", async () => {
  const { join } = broker();
  for (const longest of ["x".repeat(32_767), "€".repeat(10_922)]) {
    const unknown = await join({ groupId: longest, memberEpoch: 1 });
    assert.is(errorName(unknown.errorCode), "GROUP_ID_NOT_FOUND");
    const { errorMessage } = await join({ serverAssignor: longest });
    assert.match(errorMessage ?? "", /^Assignor .*….* expected uniform or range$/);
  }
});

test("only version 0 generates a member id", async () => {
  const { join } = broker();
  assert.is((await join({ memberId: "" }, 0)).memberId?.length, 22);
  assert.is(errorName((await join({ memberId: "" })).errorCode), "INVALID_REQUEST");
});

test("a full group and an unknown assignor in the configuration are logged", async () => {
  const config = { "group.consumer.max.size": "1", "group.consumer.assignors": "com.acme.Own" };
  const { join, lines } = broker({ config });
  assert.is((await join()).assignment?.topicPartitions.length, 1);
  await join({ memberId: "b" });
  assert.equal(lines, [
    "Ignoring com.acme.Own in group.consumer.assignors; using uniform",
    "group.consumer.max.size",
  ]);
});

test("a pattern matches only the topics that the member may describe", async () => {
  const { join, bench, scanned } = broker({ hooks: denying("Describe Topic t") });
  assert.is(errorName((await join()).errorCode), "TOPIC_AUTHORIZATION_FAILED");
  await join({ subscribedTopicNames: null, subscribedTopicRegex: ".*" });
  await scanned;
  assert.equal(bench.beat("a", 1).assigned, ["u0", "u1"]);
});

test("a description names its topics, and needs Describe on all of them", async () => {
  const { join, describe } = broker();
  await join();
  assert.is((await describe())?.members[0]?.assignment.topicPartitions[0]?.topicName, "t");
  const denied = await describe(denying("Describe Topic t"));
  assert.equal(
    [errorName(denied?.errorCode ?? 0), denied?.members],
    ["TOPIC_AUTHORIZATION_FAILED", []],
  );
});

test("the many patterns of one group do not delay the scan of another", async () => {
  const bench = new ConsumerGroupBench();
  const resolved: string[] = [];
  const done = Promise.withResolvers<void>();
  const ask = async (groupId: string): Promise<void> => {
    if (resolved.push(groupId) === 2) done.resolve();
  };
  const resolver = new PatternResolver({
    groups: { ask } as unknown as Coordinators<GroupTypes>,
    hooks: allowAll,
    image: () => bench.image,
    clock: systemClock,
    logger: { warn: (...all: unknown[]) => done.reject(all.at(-1)) },
  });
  const many = Array.from({ length: 1000 }, (_, i) => `t|${i}`);
  resolver.resolve("many", many, {} as RequestContext);
  resolver.resolve("one", ["t"], {} as RequestContext);
  await done.promise;
  assert.equal(resolved, ["one", "many"]);
});

test("members and groups are listed in Kafka's order", async () => {
  const { services, join, describe } = broker();
  for (const memberId of ["member-1", "member-2"]) await join({ memberId });
  const members = (await describe())?.members.map(({ memberId }) => memberId);
  assert.equal(members, ["member-2", "member-1"]);
  for (const groupId of ["grp-1", "grp-4"]) await join({ groupId });
  const { groups } = await services.groups.query("", { type: "listGroups", states: [], types: [] });
  const ids = groups.map(({ groupId }) => groupId).filter((id) => id !== TEST_GROUP);
  assert.equal(ids, ["grp-4", "grp-1"]);
});

test("OffsetFetch lists the topics with an error last", async () => {
  const endpoint = offsetFetchEndpoint(broker({ hooks: denying("Describe Topic a") }).services);
  const topics = ["a", "t"].map((name) => ({ name, partitionIndexes: [0] }));
  const body = { groupId: TEST_GROUP, topics };
  const response = await answerOf(OffsetFetch, endpoint, { version: 7, body });
  assert.equal(
    response.topics.map(({ name }) => name),
    ["t", "a"],
  );
});

test.run();
