// How a Produce request is split into appends.

import { allowAll, type Hooks } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { Produce } from "@odradek/protocol/messages/produce";
import { Batch } from "@odradek/protocol/records/batch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { fakePartitions } from "../testing/fake_partitions.ts";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf } from "../testing/requests.ts";
import { batchOf } from "../testing/world.ts";
import { produceEndpoint } from "./produce.ts";

const test = suite("requests/produce");

const PARTITIONS = Array.from({ length: 20 }, () => ({}));
const IMAGE = clusterImage({
  topics: ["a", "b", "denied"].map((name, i) => ({
    name,
    id: testUuid(i + 1),
    partitions: PARTITIONS,
  })),
});

/** Each batch has one record more than the one before, and gets that count as its offset. */
async function produce(...topics: readonly [name: string, indexes: number[]][]) {
  const authorized: string[] = [];
  const authorize: Hooks["authorize"] = (_, __, { name }) => {
    authorized.push(name);
    return name !== "denied";
  };
  const times = { logAppendTimeMs: -1, logStartOffset: 0 };
  const partitions = fakePartitions({
    append: ({ batch }) => ({ ...times, baseOffset: new Batch(batch).recordCount }),
  });
  const values: string[] = [];
  const topicData = topics.map(([name, indexes]) => ({
    name,
    partitionData: indexes.map((index) => {
      values.push("x");
      return { index, records: batchOf(values).bytes };
    }),
  }));
  const hooks = { ...allowAll, authorize };
  const endpoint = produceEndpoint({ image: () => IMAGE, hooks, partitions });
  const body = { acks: 1, timeoutMs: 100, topicData };
  const { responses } = await answerOf(Produce, endpoint, { version: 12, body });
  const shown = responses.map(({ name, partitionResponses }) => [
    name,
    ...partitionResponses.map(
      ({ index, errorCode, baseOffset }) =>
        `${index}@${errorCode ? errorName(errorCode) : baseOffset}`,
    ),
  ]);
  return { shown, authorized };
}

test("Produce authorizes each topic once, and leaves out one without partitions", async () => {
  const { shown, authorized } = await produce(["a", [0, 1]], ["b", []], ["denied", [0, 1]]);
  assert.equal(shown, [
    ["a", "0@1", "1@2"],
    ["denied", "0@TOPIC_AUTHORIZATION_FAILED", "1@TOPIC_AUTHORIZATION_FAILED"],
  ]);
  assert.equal(authorized, ["a", "denied"]);
});

test("Produce merges repeated topics, and appends the last batch of a partition", async () => {
  assert.equal((await produce(["a", [3, 1, 3]])).shown, [["a", "3@3", "1@2"]]);
  assert.equal((await produce(["a", [0]], ["b", [0]], ["a", [1, 0]])).shown, [
    ["a", "0@4", "1@3"],
    ["b", "0@2"],
  ]);
  const [many] = (await produce(["a", [...PARTITIONS.keys(), 0]])).shown;
  assert.equal([many?.length, many?.[1]], [21, "0@21"]);
});

test.run();
