// The responses of a coordinator that cannot serve, which real clients must be able to retry.
// The task `client-states` runs the clients themselves.

import { allowAll } from "@odradek/network";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import { Refusal } from "@odradek/protocol/refusal";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testTopic } from "../testing/images.ts";
import { answerOf } from "../testing/requests.ts";
import { offsetFetchEndpoint } from "./offset_fetch.ts";
import { syncGroupEndpoint } from "./sync_group.ts";

const test = suite("requests/coordinator_errors");

/** Broker 1, whose coordinator rejects every call. `leader` leads `__consumer_offsets`. */
function rejecting(error: ErrorName, leader = 1, clock = new SimulatedClock()): never {
  const reject = () => Promise.reject(new Refusal(error));
  const groups = { ask: reject, query: reject };
  const offsets = { ...testTopic({ replicas: [leader] }), name: "__consumer_offsets" };
  const image = clusterImage({ topics: [offsets] });
  return { groups, hooks: allowAll, image: () => image, clock, nodeId: 1 } as never;
}

test("SyncGroup makes a member join again while the coordinator loads", async () => {
  const body = { groupId: "g", generationId: 1, memberId: "a", assignments: [] };
  for (const [given, expected] of [
    ["COORDINATOR_LOAD_IN_PROGRESS", "REBALANCE_IN_PROGRESS"],
    ["NOT_COORDINATOR", "NOT_COORDINATOR"],
  ] as const) {
    const endpoint = syncGroupEndpoint(rejecting(given));
    const { errorCode } = await answerOf(SyncGroup, endpoint, { version: 3, body });
    assert.is(errorName(errorCode), expected);
  }
});

const LOADING = "COORDINATOR_LOAD_IN_PROGRESS";
const body = { groupId: "g", topics: [{ name: "t", partitionIndexes: [0] }] };

test("OffsetFetch returns NOT_COORDINATOR only if the coordinator is elsewhere", async () => {
  for (const [given, leader, expected] of [
    ["NOT_COORDINATOR", 1, LOADING],
    ["COORDINATOR_NOT_AVAILABLE", 1, LOADING],
    ["NOT_COORDINATOR", 2, "NOT_COORDINATOR"],
    ["COORDINATOR_NOT_AVAILABLE", 2, "NOT_COORDINATOR"],
    ["UNKNOWN_MEMBER_ID", 1, "UNKNOWN_MEMBER_ID"],
  ] as const) {
    const endpoint = offsetFetchEndpoint(rejecting(given, leader));
    const { errorCode, topics } = await answerOf(OffsetFetch, endpoint, { version: 7, body });
    assert.is(errorName(errorCode), expected);
    assert.equal(topics, []);
  }
});

test("aiokafka gets an authorization error for each partition, too", async () => {
  const endpoint = offsetFetchEndpoint(rejecting("GROUP_AUTHORIZATION_FAILED"));
  const { topics } = await answerOf(OffsetFetch, endpoint, { version: 3, body });
  assert.is(errorName(topics[0]?.partitions[0]?.errorCode ?? 0), "GROUP_AUTHORIZATION_FAILED");
});

for (const [error, leader] of [
  [LOADING, 1],
  ["NOT_COORDINATOR", 2],
] as const) {
  test(`${error} is repeated for each partition in aiokafka's versions`, async () => {
    for (const version of [1, 2, 3]) {
      const endpoint = offsetFetchEndpoint(rejecting(error, leader));
      const { topics } = await answerOf(OffsetFetch, endpoint, { version, body });
      assert.is(errorName(topics[0]?.partitions[0]?.errorCode ?? 0), error);
    }
  });

  test(`${error} lists no partitions in sarama's versions, even for stable offsets`, async () => {
    const endpoint = offsetFetchEndpoint(rejecting(error, leader));
    const single = { version: 7, body: { ...body, requireStable: true } };
    assert.equal((await answerOf(OffsetFetch, endpoint, single)).topics, []);
    const several = { version: 8, body: { groups: [body], requireStable: true } };
    assert.equal((await answerOf(OffsetFetch, endpoint, several)).groups[0]?.topics, []);
  });

  test(`${error} makes librdkafka query its partitions again, after a backoff`, async () => {
    for (const requireStable of [true, false]) {
      const clock = new SimulatedClock();
      const endpoint = offsetFetchEndpoint(rejecting(error, leader, clock));
      const request = { version: 9, body: { groups: [body], requireStable } };
      const startMs = clock.monotonic();
      const [group] = (await clock.runFor(answerOf(OffsetFetch, endpoint, request))).groups;
      const codes = [group?.errorCode ?? 0, group?.topics[0]?.partitions[0]?.errorCode ?? 0];
      assert.equal(codes.map(errorName), [error, "STALE_MEMBER_EPOCH"]);
      // librdkafka has its own backoff only for the error of loading.
      assert.is(clock.monotonic() - startMs, error === LOADING ? 0 : 100);
    }
  });
}

test.run();
