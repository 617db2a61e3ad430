// Long lists are served in slices and in order, and repeated entries are limited.

import { systemClock, ZERO_UUID } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { refusalOfAsync } from "../testing/refusals.ts";
import { forwardInSlices } from "../requests/forwarded_slices.ts";
import { describeInSlices, mapInSlices, REPEATS_MAX, SLICE_ENTRIES } from "./long_lists.ts";
import { callPartitions } from "../requests/per_partition.ts";

const test = suite("requests/long_lists");
const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i);

test("mapInSlices lets other work run after each slice", async () => {
  let [served, servedBefore] = [0, 0];
  systemClock.soon(() => (servedBefore = served));
  assert.equal(await mapInSlices(systemClock, numbers(1200), () => served++), numbers(1200));
  assert.is(servedBefore, SLICE_ENTRIES);
});

test("describeInSlices serves repeated entries until they are too many or too large", async () => {
  let calls = 0;
  const describe = async (length: number): Promise<string> => {
    calls++;
    return "x".repeat(length);
  };
  const serve = (entries: number[]): Promise<string[]> =>
    describeInSlices(systemClock, entries, { keyOf: String, describe });
  assert.is(await refusalOfAsync(() => serve(new Array(2000).fill(1))), "INVALID_REQUEST");
  assert.is(await refusalOfAsync(() => serve(new Array(100).fill(6e6))), "INVALID_REQUEST");
  assert.is(calls, 4);
  assert.equal(await serve([1, 2, 1]), ["x", "xx", "x"]);
});

test("callPartitions keeps the order, and performs nothing if too many are repeated", async () => {
  let performed = 0;
  const serve = (items: number[]): Promise<object[]> =>
    callPartitions(systemClock, items, {
      resolve: (partition) => (partition % 3 ? { topicId: ZERO_UUID, partition } : "NONE"),
      perform(calls) {
        performed += calls.length;
        return calls.map(({ partition }) => ({ partition }));
      },
    });
  const repeated = new Array(REPEATS_MAX + 2).fill(1);
  assert.equal([await refusalOfAsync(() => serve(repeated)), performed], ["INVALID_REQUEST", 0]);
  const expected = numbers(1200).map((i) => (i % 3 ? { partition: i } : { refused: "NONE" }));
  assert.equal(await serve(numbers(1200)), expected);
});

test("forwardInSlices merges the responses, and stops at an error", async () => {
  const topics = [3, 25_000, 0, 7].map((count) => ({
    name: `${count}`,
    partitions: numbers(count),
  }));
  for (const failing of [0, 2]) {
    let requests = 0;
    const response = await forwardInSlices(topics, {
      forward: async (results) => ({ errorCode: Number(++requests === failing), results }),
      resultsOf: ({ results }) => results,
      nameOf: ({ name }) => name,
      partitionsOf: ({ partitions }) => partitions,
    });
    assert.equal([response.errorCode, requests], failing === 0 ? [0, 3] : [1, 2]);
    if (failing === 0) assert.equal(response.results, topics);
  }
});

test.run();
