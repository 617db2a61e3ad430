// Requests that visit all topics: their work in one turn must not grow with the cluster.

import { type Clock, seededRandom } from "@odradek/base";
import type { ClusterImage, TopicImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, type Hooks } from "@odradek/network";
import { DescribeTopicPartitions } from "@odradek/protocol/messages/describe_topic_partitions";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { ErrorCodes } from "@odradek/protocol/schema/error_codes";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf, ask, versionsOf } from "../testing/requests.ts";
import { describeTopicPartitionsEndpoint } from "./describe_topic_partitions.ts";
import { metadataEndpoint } from "./metadata.ts";

const test = suite("requests in a large cluster");

const connection = { listener: "PLAINTEXT" };
const nameOf = (i: number): string => `topic-${String(i).padStart(5, "0")}`;

/** `work` counts authorizations, and reads of a topic's partitions. */
function bench(topicCount: number, partitionCount = 2) {
  const work = { reads: 0, inTurn: 0, inTurnMax: 0 };
  const step = (): void => void (work.inTurnMax = Math.max(work.inTurnMax, ++work.inTurn));
  const brokers = [{ id: 1 }, { id: 2 }, { id: 3, isFenced: true }];
  const partitions = Array.from({ length: partitionCount }, () => ({ replicas: [1, 2, 3] }));
  const topics = Array.from({ length: topicCount }, (_, i) => ({
    name: nameOf(i),
    id: testUuid(i + 1),
    partitions,
  }));
  const state = { image: clusterImage({ brokers, topics }), hidden: (_: string) => false };
  const put = ({ id, name, partitions }: TopicImage): void => {
    const counted = Object.defineProperty({ id, name }, "partitions", {
      get: () => (work.reads++, step(), partitions),
    }) as TopicImage;
    const { topics, topicIds } = state.image;
    const changed = { topics: topics.with(id, counted), topicIds: topicIds.with(name, id) };
    state.image = { ...state.image, ...changed };
  };
  for (const topic of state.image.topics.values()) put(topic);
  const allows: Hooks["allows"] = (_, __, { name }) => (step(), !state.hidden(name));
  const soon = (task: () => void): void => void setImmediate(() => ((work.inTurn = 0), task()));
  const services = {
    image: (): ClusterImage => state.image,
    hooks: { ...allowAll, allows },
    config: configOf({}),
    random: seededRandom(1),
    clock: { monotonic: () => 0, soon } as Clock,
  } as never;
  const endpoint = metadataEndpoint(services);
  const request = async (names: readonly string[] | null, version = 12) => {
    const all = version === 0 ? [] : null;
    const body = { topics: names?.map((name) => ({ name })) ?? all };
    return (await answerOf(Metadata, endpoint, { version, body, connection })).topics;
  };
  return { work, state, put, services, endpoint, request, names: topics.map(({ name }) => name) };
}

test("cached topics equal those that are requested by name, in every version", async () => {
  const { endpoint, request, names } = bench(170);
  for (const version of [...versionsOf(endpoint), 5, 6, 0]) {
    assert.equal(await request(null, version), await request(names, version), `${version}`);
  }
});

test("cached topics have their error codes, without those of hidden topics", async () => {
  const { state, endpoint, names } = bench(600);
  state.hidden = (name) => name === names[0];
  const context = { version: 5, connection, receivedAtMs: 0, signal: new AbortController().signal };
  for (const round of ["encoded", "cached"]) {
    const counts: number[] = [];
    const countError = (_: number, code: number, count: number) => {
      counts[code] = (counts[code] ?? 0) + count;
    };
    const response = await endpoint.handle({ topics: null }, context as never);
    ErrorCodes.of(Metadata.response, 5).count(response, { countError }, 0);
    assert.equal(counts, [599 * 3], round);
  }
});

test("a topic with more partitions than one step encodes is complete", async () => {
  const { request, names } = bench(2, 2500);
  assert.equal(await request(null), await request(names));
});

test("the work of one turn is the same for ten times as many topics", async () => {
  const peaks = [];
  for (const count of [1200, 12_000]) {
    const { work, request, services } = bench(count, 1);
    await Promise.all([request(null), request(null), request(null, 8)]);
    const body = { topics: [], responsePartitionLimit: 2000, cursor: null };
    const endpoint = describeTopicPartitionsEndpoint(services);
    await answerOf(DescribeTopicPartitions, endpoint, { version: 0, body, connection });
    peaks.push(work.inTurnMax);
  }
  const [small = 0, large = 0] = peaks;
  assert.ok(large <= 2.5 * small, `${peaks}`);
});

test("a repeated request encodes only the topics that have changed", async () => {
  const { work, state, put, request, names } = bench(800);
  const readsOf = async (send: () => Promise<unknown>): Promise<number> => {
    const before = work.reads;
    await send();
    return work.reads - before;
  };
  await request(null);
  const repeated = await readsOf(() => request(null, 13));
  assert.ok(repeated <= 250, "only the test for a large cluster reads topics");
  const first = state.image.topics.get(testUuid(700)) as TopicImage;
  const partitions = first.partitions.map((one) => ({ ...one, leader: 2 as never }));
  put({ id: first.id, name: first.name, partitions });
  put({ id: testUuid(9000), name: "topic-00010a", partitions });
  const { topics, topicIds } = state.image;
  const deleted = { topics: topics.without(testUuid(5)), topicIds: topicIds.without(nameOf(4)) };
  state.image = { ...state.image, ...deleted };
  assert.is(await readsOf(() => request(null)), repeated + 2);
  const now = [...names.toSpliced(4, 1), "topic-00010a"].sort();
  assert.equal(await request(null), await request(now));
});

test("cached topics follow the brokers and each client's permissions", async () => {
  const { state, request, names } = bench(1000);
  await request(null);
  state.image = { ...state.image, brokers: clusterImage({ brokers: [{ id: 2 }] }).brokers };
  assert.equal(await request(null), await request(names));
  state.hidden = (name) => /[037]$/.test(name) || name > nameOf(900);
  const visible = names.filter((name) => !state.hidden(name));
  assert.equal(await request(null), await request(visible));
  state.hidden = () => true;
  assert.equal(await request(null), []);
});

test("an abandoned request for all topics gets no response instead of an empty list", async () => {
  const { endpoint, services } = bench(1000);
  const client = { connection, signal: AbortSignal.abort() };
  const metadata = await ask(Metadata, endpoint, {
    version: 12,
    body: { topics: null },
    ...client,
  });
  assert.is(metadata.answer, undefined);
  const body = { topics: [], responsePartitionLimit: 2000, cursor: null };
  const pages = describeTopicPartitionsEndpoint(services);
  const page = await ask(DescribeTopicPartitions, pages, { version: 0, body, ...client });
  assert.is(page.answer, undefined);
});

test.run();
