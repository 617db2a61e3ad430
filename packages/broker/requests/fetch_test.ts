// Who may fetch.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, type Hooks } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { fakePartitions } from "../testing/fake_partitions.ts";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf, denying } from "../testing/requests.ts";
import { emptyRead, sessionCache } from "../testing/session_caches.ts";
import { fetchEndpoint } from "./fetch.ts";

const test = suite("fetch request");

const VERSION = 17;
const TOPIC_ID = testUuid(1);

const EMPTY = fakePartitions({
  fetch: () => ({
    highWatermark: 0,
    lastStableOffset: 0,
    logStartOffset: 0,
    lease: undefined,
    sizeBytes: 0,
    aborted: undefined,
    diverging: undefined,
  }),
});

async function errorOf(hooks: Hooks, replicaId: number, partitions = EMPTY): Promise<string> {
  const image = clusterImage({ topics: [{ name: "t", id: TOPIC_ID }] });
  const services = {
    image: () => image,
    hooks,
    partitions,
    clock: new SimulatedClock(),
    config: configOf({}),
  };
  const answer = await answerOf(Fetch, fetchEndpoint(services as never), {
    version: VERSION,
    body: {
      replicaState: { replicaId },
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{
        topicId: TOPIC_ID,
        partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }],
      }],
    },
  });
  return errorName(answer.responses[0]?.partitions[0]?.errorCode ?? -1);
}

test("Fetch is for who may read the topic, and for followers of the cluster", async () => {
  const [consumer, follower] = [-1, 2];
  const noReading = denying("Read Topic t");
  assert.is(await errorOf(noReading, consumer), "TOPIC_AUTHORIZATION_FAILED");
  assert.is(await errorOf(noReading, follower), "NONE");
  const noAction = denying("ClusterAction Cluster kafka-cluster");
  assert.is(await errorOf(noAction, consumer), "NONE");
  assert.is(await errorOf(noAction, follower), "TOPIC_AUTHORIZATION_FAILED");
});

test("a deleted topic that the image still has is not taken for a recreated one", async () => {
  const deleted = fakePartitions({ fetch: () => ({ refused: "UNKNOWN_TOPIC_OR_PARTITION" }) });
  assert.is(await errorOf(allowAll, -1, deleted), "UNKNOWN_TOPIC_OR_PARTITION");
});

test("Fetch tells a session that its topic has gone, or that another has its name", async () => {
  const clock = new SimulatedClock();
  let image = clusterImage({ topics: [{ name: "t", id: TOPIC_ID }] });
  const sessions = sessionCache({ clock });
  const services = {
    image: () => image, hooks: allowAll, partitions: EMPTY, sessions, clock, config: configOf({}),
  };
  const endpoint = fetchEndpoint(services);
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
  const topics = [{ topicId: TOPIC_ID, partitions }];
  const fetch = async (session: { sessionId: number; sessionEpoch: number }, named = topics) => {
    const body = { ...session, maxWaitMs: 0, minBytes: 0, topics: named };
    const answer = await answerOf(Fetch, endpoint, { version: VERSION, body });
    const { errorCode = -1 } = answer.responses[0]?.partitions[0] ?? {};
    return { sessionId: answer.sessionId, error: errorName(errorCode) };
  };
  const { sessionId, error } = await fetch({ sessionId: 0, sessionEpoch: 0 });
  assert.is(error, "NONE");
  image = clusterImage({ topics: [] });
  const gone = await fetch({ sessionId, sessionEpoch: 1 }, []);
  assert.is(gone.error, "UNKNOWN_TOPIC_OR_PARTITION");
  image = clusterImage({ topics: [{ name: "t", id: testUuid(2) }] });
  const another = await fetch({ sessionId, sessionEpoch: 2 }, []);
  assert.is(another.error, "INCONSISTENT_TOPIC_ID");
  assert.is((await fetch({ sessionId: 0, sessionEpoch: -1 })).error, "UNKNOWN_TOPIC_ID");
});

test("Fetch authorizes each topic once, and reads a repeated partition once", async () => {
  const ids = [testUuid(1), testUuid(2)];
  const topics = ids.map((id, i) => ({ name: `t${i}`, id, partitions: [{}, {}] }));
  const image = clusterImage({ topics });
  const authorized: string[] = [];
  const authorize: Hooks["authorize"] = (_, __, { name }) =>
    (authorized.push(name), name === "t0");
  const hooks = { ...allowAll, authorize };
  const partitions = fakePartitions({ fetch: (c) => emptyRead({ highWatermark: c.bytesMax }) });
  const clock = new SimulatedClock();
  const services = { image: () => image, hooks, partitions, clock, config: configOf({}) };
  const asked = (...indexes: number[]) =>
    indexes.map((partition, i) => ({ partition, fetchOffset: 0n, partitionMaxBytes: i }));
  const lists = [asked(1, 0, 1), asked(0)];
  const named = lists.map((partitions, i) => ({ topicId: ids[i], partitions }));
  const body = { maxWaitMs: 0, minBytes: 0, topics: named };
  const endpoint = fetchEndpoint(services as never);
  const { responses } = await answerOf(Fetch, endpoint, { version: VERSION, body });
  const all = responses.flatMap((topic) => topic.partitions);
  const shown = all.map((one) => [one.partitionIndex, errorName(one.errorCode), one.highWatermark]);
  assert.equal(shown, [
    [1, "NONE", 2n],
    [0, "NONE", 1n],
    [0, "TOPIC_AUTHORIZATION_FAILED", -1n],
  ]);
  assert.equal(authorized, ["t0", "t1"]);
});

test("a fetch session does not accumulate partitions that do not exist", async () => {
  const clock = new SimulatedClock();
  const image = clusterImage({ topics: [{ name: "t", id: TOPIC_ID }] });
  const sessions = sessionCache({ clock });
  const endpoint = fetchEndpoint({
    image: () => image, hooks: allowAll, partitions: EMPTY, sessions, clock, config: configOf({}),
  });
  const fetch = (sessionId: number, sessionEpoch: number, length: number) => {
    const partitions = Array.from({ length }, (_, i) => {
      return { partition: 1 + 1000 * sessionEpoch + i, fetchOffset: 0n, partitionMaxBytes: 1 };
    });
    const topics = [{ topicId: TOPIC_ID, partitions }];
    const body = { sessionId, sessionEpoch, maxWaitMs: 0, minBytes: 0, topics };
    return answerOf(Fetch, endpoint, { version: VERSION, body });
  };
  assert.is((await fetch(0, 0, 1001)).sessionId, 0);
  const { sessionId } = await fetch(0, 0, 1000);
  assert.is((await fetch(sessionId, 1, 1)).responses[0]?.partitions.length, 1001);
  assert.is(errorName((await fetch(sessionId, 2, 1)).errorCode), "FETCH_SESSION_ID_NOT_FOUND");
});

test.run();
