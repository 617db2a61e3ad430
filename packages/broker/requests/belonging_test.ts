// What requests tell their connection about the owners of their partitions.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { Affinity, allowAll, type RequestContext } from "@odradek/network";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Heartbeat } from "@odradek/protocol/messages/heartbeat";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Coordinators } from "../coordinators/coordinators.ts";
import type { GroupTypes } from "../groups/fold.ts";
import { fakePartitions } from "../testing/fake_partitions.ts";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf } from "../testing/requests.ts";
import { sessionCache } from "../testing/session_caches.ts";
import { fetchEndpoint } from "./fetch.ts";
import { countSessionFetch } from "./belonging.ts";
import { heartbeatEndpoint } from "./heartbeat.ts";

const test = suite("requests/belonging");

const TOPIC_ID = testUuid(1);
const NOTHING = {
  highWatermark: 0,
  lastStableOffset: 0,
  logStartOffset: 0,
  lease: undefined,
  sizeBytes: 0,
  aborted: undefined,
  diverging: undefined,
};

/** Fetches by a client whose connection is with reactor 0; 1 owns all but partition 0. */
function bench() {
  const clock = new SimulatedClock();
  const partitions = [{}, {}, {}, {}, {}];
  const image = clusterImage({ topics: [{ name: "t", id: TOPIC_ID, partitions }] });
  const sessions = sessionCache({ clock, reactors: 2 });
  const endpoint = fetchEndpoint({
    image: () => image,
    hooks: allowAll,
    partitions: fakePartitions({ fetch: () => NOTHING }),
    sessions,
    clock,
    config: configOf({}),
    ownerOf: (_, partition) => (partition === 0 ? 0 : 1),
  });
  const affinity = new Affinity(0, { window: 4, stayMsMin: 1000 });
  const fetch = async (sessionEpoch: number, ...partitions: readonly number[]) => {
    const asked = partitions.map((partition) => ({
      partition,
      fetchOffset: 0n,
      partitionMaxBytes: 1000,
    }));
    const body = {
      ...{ sessionId: 0, sessionEpoch, maxWaitMs: 0, minBytes: 0 },
      topics: [{ topicId: TOPIC_ID, partitions: asked }],
    };
    const { sessionId } = await answerOf(Fetch, endpoint, {
      version: 17,
      body,
      connection: { affinity },
    });
    return sessionId;
  };
  return { affinity, sessions, fetch };
}

test("Fetch creates a session although its connection moves to another reactor", async () => {
  const { affinity, sessions, fetch } = bench();
  assert.ok((await fetch(0, 0, 1, 2, 3, 4)) > 0);
  assert.is(affinity.destination, 1);
  assert.is(sessions.count, 1);
});

test("Fetch makes a session where the partitions belong to several reactors", async () => {
  const { affinity, fetch } = bench();
  assert.ok((await fetch(0, 0, 1)) > 0);
  assert.is(affinity.destination, undefined);
});

test("Fetches without a session are counted, one partition of each", async () => {
  const { affinity, fetch } = bench();
  for (let i = 0; i < 3; i++) await fetch(-1, 2);
  assert.is(affinity.destination, undefined);
  await fetch(-1, 2);
  assert.is(affinity.destination, 1);
});

test("Fetches of several partitions without a session count at once", async () => {
  const { affinity, fetch } = bench();
  await fetch(-1, 0, 1);
  assert.is(affinity.destination, undefined);
  await fetch(-1, 0, 1, 2, 3);
  assert.is(affinity.destination, 1);
});

test("Heartbeats are counted for the reactor of the group's coordinator", async () => {
  const groups: Partial<Coordinators<GroupTypes>> = {
    ask: async () => ({ errorCode: 0 }) as never,
  };
  const partitions = [{}, {}, {}];
  const topics = [{ name: "__consumer_offsets", id: TOPIC_ID, partitions }];
  const endpoint = heartbeatEndpoint({
    image: () => clusterImage({ topics }),
    groups: groups as Coordinators<GroupTypes>,
    hooks: allowAll,
    ownerOf: (_, partition) => partition,
  });
  const affinity = new Affinity(0, { window: 4, stayMsMin: 1000 });
  // The hash of "b" is 98, so its coordinator is at partition 2.
  const body = { groupId: "b", memberId: "m", generationId: 1 };
  for (let i = 0; i < 4; i++) {
    assert.is(affinity.destination, undefined);
    await answerOf(Heartbeat, endpoint, { version: 4, body, connection: { affinity } });
  }
  assert.is(affinity.destination, 2);
});

for (const [remote, destination] of [
  [10, undefined],
  [20, 1],
] as const) {
  test(`A session with ${remote} of 20 partitions elsewhere leads to ${destination}`, () => {
    const affinity = new Affinity(0, { window: 16, stayMsMin: 1000 });
    const parts = Array(remote).fill({ call: { topicId: TOPIC_ID, partition: 1 } });
    for (let correlationId = 0; correlationId < 160; correlationId++) {
      const context = { connection: { affinity }, correlationId, receivedAtMs: 0 };
      countSessionFetch({ ownerOf: () => 1 }, context as RequestContext, { parts, size: 20 });
    }
    assert.is(affinity.destination, destination);
  });
}

test.run();
