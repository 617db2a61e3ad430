// What the handlers of streams groups add to the coordinator: validation, ACLs and topic creation.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { STREAMS_VERSION } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import type { RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { StreamsGroupDescribe } from "@odradek/protocol/messages/streams_group_describe";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  holding,
  StreamsBench,
  type StreamsFields,
  streamsRequest,
  streamsTopic,
  TEST_TOPOLOGY,
  topologyOf,
} from "../testing/groups/streams_bench.ts";
import { answerOf, denying } from "../testing/requests.ts";
import type { Services } from "./services.ts";
import { streamsGroupDescribeEndpoint } from "./streams_group_describe.ts";
import { checkStreamsHeartbeat } from "./streams_group_heartbeat.ts";
import { StreamsTopicCreation, type StreamsTopicServices } from "./streams_topic_creation.ts";

const test = suite("StreamsGroupHeartbeat");

test("a malformed or oversized request is rejected with its cause", () => {
  const tag = { key: "k", value: "v" };
  const offset = { subtopologyId: "s", partition: 0, offset: 0n };
  const rejected: [StreamsFields, RegExp][] = [
    [{ topology: topologyOf({ s: { sourceTopicRegex: ["a.*"] } }) }, /source patterns/],
    [{ memberId: " " }, /MemberId/],
    [{ rebalanceTimeoutMs: -1 }, /RebalanceTimeoutMs/],
    [{ topology: null }, /requires a Topology/],
    [holding([0]), /empty lists/],
    [{ memberEpoch: -2 }, /InstanceId/],
    [{ memberEpoch: -3 }, /MemberEpoch -3/],
    [{ memberEpoch: 1, activeTasks: [] }, /or none/],
    [{ memberEpoch: 1, topology: TEST_TOPOLOGY }, /Only a join/],
    [{ processId: "p".repeat(1025) }, /ProcessId .* limit is 1024/],
    [{ clientTags: [tag, tag] }, /key twice/],
    [{ clientTags: Array(101).fill(tag) }, /ClientTags .* limit is 100/],
    [{ taskOffsets: Array(50_001).fill(offset) }, /task offsets .* limit is 50000/],
    [{ memberEpoch: 1, ...holding(Array(50_001).fill(0)) }, /task list .* limit is 50000/],
  ];
  checkStreamsHeartbeat(streamsRequest({}));
  for (const [fields, cause] of rejected) {
    const isExpected = (error: unknown): boolean =>
      error instanceof Refusal && error.error === "INVALID_REQUEST" && cause.test(error.message);
    assert.throws(() => checkStreamsHeartbeat(streamsRequest(fields)), isExpected, String(cause));
  }
});

test("a description needs Describe on every topic of the topology", async () => {
  const bench = new StreamsBench();
  bench.joinAs("a");
  const describe = async (...denied: string[]): Promise<unknown[]> => {
    const endpoint = streamsGroupDescribeEndpoint({
      clock: new SimulatedClock(),
      groups: { query: async () => bench.describe() } as unknown as Services["groups"],
      hooks: denying(...denied),
      config: configOf({}),
      image: () => ({ ...bench.image, features: new Map([[STREAMS_VERSION, 1]]) }),
    });
    const body = { groupIds: ["g"], includeAuthorizedOperations: false };
    const [group] = (await answerOf(StreamsGroupDescribe, endpoint, { version: 1, body })).groups;
    return [group?.errorCode, group?.members.length, group?.topology?.subtopologies?.length];
  };
  assert.equal(await describe(), [0, 1, 1]);
  const denied = [errors.TOPIC_AUTHORIZATION_FAILED.code, 0, undefined];
  assert.equal(await describe("Describe Topic l"), denied);
});

const BACKOFF_MS = 10_000;
const context = { connection: { clientAddress: "127.0.0.1" }, clientId: "c" } as RequestContext;

/** A controller that responds when the test says so. `allowed` names topics, or the cluster. */
function creationWith(allowed: readonly string[]) {
  const clock = new SimulatedClock();
  const [requested, warnings] = [[] as string[][], [] as string[]];
  let pending = Promise.withResolvers<object>();
  const isAllowed = (_: unknown, __: unknown, resource: { name: string }): boolean =>
    allowed.includes(resource.name);
  const forward = (_: unknown, { body }: { body: { topics: { name: string }[] } }) => {
    requested.push(body.topics.map(({ name }) => name));
    pending = Promise.withResolvers();
    return pending.promise;
  };
  const creation = new StreamsTopicCreation({
    clock,
    hooks: { allows: isAllowed, authorize: isAllowed },
    logger: { warn: (message: string) => warnings.push(message) },
    controller: { forward },
  } as unknown as StreamsTopicServices);
  const respond = async (...topics: object[]): Promise<void> => {
    pending.resolve({ topics });
    await clock.runUntil(clock.monotonic() + 1);
  };
  const create = (...topics: [string, number][]): string | undefined =>
    creation.create(
      topics.map((topic) => streamsTopic(...topic)),
      context,
      BACKOFF_MS,
    );
  return { clock, create, respond, requested, warnings };
}

test("topics are created only if the caller may create all of them", () => {
  const { create, requested } = creationWith(["a"]);
  assert.is(create(["a", 1], ["b", 1]), "the principal needs Create on b");
  assert.equal(requested, []);
  assert.is(create(["a", 1]), undefined);
  assert.equal(requested, [["a"]]);
});

test("a failure is reported, logged once, and retried after the backoff", async () => {
  const { clock, create, respond, requested, warnings } = creationWith(["kafka-cluster"]);
  const failure = { name: "a", errorCode: errors.INVALID_CONFIG.code, errorMessage: "bad config" };
  create(["a", 1]);
  create(["a", 1]);
  await respond(failure);
  assert.is(create(["a", 1]), "creation failed for a (bad config)");
  assert.is(requested.length, 1);
  await clock.runUntil(clock.monotonic() + BACKOFF_MS);
  create(["a", 1]);
  await respond(failure);
  assert.equal([requested.length, warnings.length], [2, 1]);
  await clock.runUntil(clock.monotonic() + BACKOFF_MS);
  create(["a", 1]);
  await respond({ name: "a", errorCode: errors.TOPIC_ALREADY_EXISTS.code });
  assert.is(create(["a", 1]), undefined);
});

test("failures that quote long config values still fit into a status", async () => {
  const { create, respond } = creationWith(["kafka-cluster"]);
  const failure = { errorCode: errors.INVALID_CONFIG.code, errorMessage: "€".repeat(8000) };
  create(["a", 1], ["b", 1]);
  await respond({ ...failure, name: "a" }, { ...failure, name: "b" });
  assert.ok(Buffer.byteLength(create(["a", 1], ["b", 1]) as string) < 30_000);
});

test("more partitions than the controller accepts at once take several requests", () => {
  const { create, requested } = creationWith(["kafka-cluster"]);
  for (let i = 0; i < 2; i++) create(["a", 6000], ["b", 3998], ["c", 1]);
  assert.equal(requested, [["a", "b"], ["c"]]);
});

test.run();
