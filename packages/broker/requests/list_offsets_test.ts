// How the ListOffsets handler groups its results, and treats a partition that is named twice.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { allowAll } from "@odradek/network";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { fakePartitions } from "../testing/fake_partitions.ts";
import { imageWith } from "../testing/groups/consumer_bench.ts";
import { answerOf } from "../testing/requests.ts";
import { listOffsetsEndpoint } from "./list_offsets.ts";

const test = suite("requests/list_offsets");

function named(name: string, indexes: readonly number[], timestamp = -1n) {
  return { name, partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp })) };
}

/** Returns the lines of the response, and the size of each slice. */
async function list(counts: Record<string, number>, topics: readonly ReturnType<typeof named>[]) {
  const partitions = fakePartitions({
    offsets: ({ partition }) => ({ timestamp: -1, offset: 10 + partition, leaderEpoch: 0 }),
  });
  const image = imageWith(counts);
  const clock = new SimulatedClock();
  const endpoint = listOffsetsEndpoint({ clock, image: () => image, hooks: allowAll, partitions });
  const body = { replicaId: -1, topics };
  const response = await clock.runFor(answerOf(ListOffsets, endpoint, { version: 6, body }));
  const lines = response.topics.map(({ name, partitions: results }) => [
    name,
    ...results.map((one) => `${one.partitionIndex}: ${one.errorCode} ${one.offset}`),
  ]);
  return { lines, slices: partitions.asked.map(({ calls }) => (calls as unknown[]).length) };
}

test("each topic and partition appears once, and a repeated partition is invalid", async () => {
  const topics = [named("t", [2, 0]), named("u", []), named("t", [1, 2, 2])];
  const { lines } = await list({ t: 4, u: 2 }, topics);
  assert.equal(lines, [["t", "2: 42 -1", "0: 0 10", "1: 0 11"], ["u"]]);
});

test("searches take more slices than end offsets, and unknown partitions none", async () => {
  const indexes = Array.from({ length: 1200 }, (_, i) => i);
  const unknown = indexes.map((i) => `${i}: 3 -1`);
  const known = indexes.map((i) => (i < 1100 ? `${i}: 0 ${10 + i}` : `${i}: 3 -1`));
  const expected = [
    ["x", ...unknown],
    ["t", ...known],
  ];
  const topics = (time: bigint) => [named("x", indexes, time), named("t", indexes, time)];
  assert.equal(await list({ t: 1100 }, topics(-1n)), { lines: expected, slices: [1100] });
  assert.equal(await list({ t: 1100 }, topics(5n)), { lines: expected, slices: [298, 500, 302] });
});

test.run();
