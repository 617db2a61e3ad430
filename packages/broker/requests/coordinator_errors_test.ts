// The responses of a coordinator that cannot serve, which real clients must be able to retry.
// The task `client-states` runs the clients themselves.

import { EMPTY_IMAGE } from "@odradek/metadata";
import { allowAll } from "@odradek/network";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import { Refusal } from "@odradek/protocol/refusal";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { answerOf } from "../testing/requests.ts";
import { offsetFetchEndpoint } from "./offset_fetch.ts";
import { syncGroupEndpoint } from "./sync_group.ts";

const test = suite("requests/coordinator_errors");

function rejecting(error: ErrorName): never {
  const reject = () => Promise.reject(new Refusal(error));
  const groups = { ask: reject, query: reject };
  return {
    groups,
    hooks: allowAll,
    image: () => EMPTY_IMAGE,
    clock: new SimulatedClock(),
  } as never;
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

test("OffsetFetch lists the partitions as unstable if a retry can succeed", async () => {
  const topics = [{ name: "t", partitionIndexes: [0, 1] }];
  const unstable = ["UNSTABLE_OFFSET_COMMIT", "UNSTABLE_OFFSET_COMMIT"];
  for (const [given, expected, ofPartitions] of [
    ["NOT_COORDINATOR", "NOT_COORDINATOR", unstable],
    ["COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR", unstable],
    ["COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_LOAD_IN_PROGRESS", unstable],
    ["UNKNOWN_MEMBER_ID", "UNKNOWN_MEMBER_ID", []],
  ] as const) {
    const endpoint = offsetFetchEndpoint(rejecting(given));
    const [single, { groups }] = [
      await answerOf(OffsetFetch, endpoint, { version: 7, body: { groupId: "g", topics } }),
      await answerOf(OffsetFetch, endpoint, {
        version: 9,
        body: { groups: [{ groupId: "g", topics }] },
      }),
    ];
    for (const group of [single, groups[0]]) {
      const partitions = group?.topics.flatMap((one) => one.partitions) ?? [];
      assert.is(errorName(group?.errorCode ?? 0), expected);
      assert.equal(
        partitions.map(({ errorCode }) => errorName(errorCode)),
        ofPartitions,
      );
    }
  }
});

test.run();
