// How the ListOffsets handler groups its results, and treats a partition that is named twice.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { allowAll } from "@odradek/network";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionService } from "../partitions/service.ts";
import { imageWith } from "../testing/groups/consumer_bench.ts";
import { answerOf } from "../testing/requests.ts";
import { listOffsetsEndpoint } from "./list_offsets.ts";

const test = suite("requests/list_offsets");

test("each topic and partition appears once, and a repeated partition is invalid", async () => {
  const offsets: PartitionService["offsets"] = async (calls) =>
    calls.map(({ partition }) => ({ timestamp: -1, offset: 10 + partition, leaderEpoch: 0 }));
  const image = imageWith({ t: 4, u: 2 });
  const partitions = { offsets } as PartitionService;
  const clock = new SimulatedClock();
  const endpoint = listOffsetsEndpoint({ clock, image: () => image, hooks: allowAll, partitions });
  const named = (name: string, ...indexes: number[]) => ({
    name,
    partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp: -1n })),
  });
  const body = { replicaId: -1, topics: [named("t", 2, 0), named("u"), named("t", 1, 2)] };
  const { topics } = await answerOf(ListOffsets, endpoint, { version: 6, body });
  const lines = topics.map(({ name, partitions: results }) => [
    name,
    ...results.map((one) => `${one.partitionIndex}: ${one.errorCode} ${one.offset}`),
  ]);
  assert.equal(lines, [["t", "2: 42 -1", "0: 0 10", "1: 0 11"], ["u"]]);
});

test.run();
