// Replicas that internal topics are given as brokers join, as the controller is asked for them.

import type { NodeId } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ControllerLink } from "../controller_link.ts";
import { clusterImage, type PartitionSketch, testUuid } from "../../testing/images.ts";
import { OFFSETS_TOPIC } from "./definitions.ts";
import { InternalTopicGrowth } from "./growth.ts";

const test = suite("InternalTopicGrowth");

interface ReassignmentRequest {
  readonly topics: readonly {
    readonly partitions: readonly { readonly replicas: readonly number[] }[];
  }[];
}

function bench() {
  const clock = new SimulatedClock();
  const config = configOf({});
  let asked: (readonly number[])[] = [];
  const ask = async (_: unknown, __: number, { topics }: ReassignmentRequest) => {
    asked.push(...topics.flatMap(({ partitions }) => partitions.map((one) => one.replicas)));
    return { errorCode: 0, errorMessage: null, responses: [] };
  };
  const growth = new InternalTopicGrowth({
    nodeId: 1 as NodeId,
    owns: () => true,
    config: () => config,
    controller: { ask } as unknown as ControllerLink,
    clock,
    logger: { info: () => undefined, debug: () => undefined },
  });
  /** What is asked for when the metadata say this. */
  return async (brokers: readonly number[], partition: PartitionSketch) => {
    asked = [];
    const topics = [{ name: OFFSETS_TOPIC.name, id: testUuid(1), partitions: [partition] }];
    growth.follow(clusterImage({ brokers: brokers.map((id) => ({ id })), topics }));
    await clock.runUntil(clock.monotonic() + 5000);
    return asked;
  };
}

test("a partition is asked for once until the metadata show what has come of it", async () => {
  const follow = bench();
  assert.equal(await follow([1], { replicas: [1] }), []);
  assert.equal(await follow([1, 2], { replicas: [1] }), [[1, 2]]);
  assert.equal(await follow([1, 2], { replicas: [1] }), []);
  assert.equal(await follow([1, 2], { replicas: [1, 2], isr: [1], adding: [2] }), []);
  assert.equal(await follow([1, 2], { replicas: [1, 2] }), []);
});

test("replicas that an operator has taken away come back when another broker joins", async () => {
  const follow = bench();
  await follow([1, 2], { replicas: [1] });
  await follow([1, 2], { replicas: [1, 2] });
  assert.equal(await follow([1, 2], { replicas: [1] }), []);
  assert.equal(await follow([1, 2, 3], { replicas: [1] }), [[1, 2, 3]]);
});

test("replicas that an operator does not let come are asked for again with the next", async () => {
  const follow = bench();
  await follow([1, 2], { replicas: [1] });
  await follow([1, 2], { replicas: [1, 2], isr: [1], adding: [2] });
  await follow([1, 2], { replicas: [1] });
  assert.equal(await follow([1, 2, 3], { replicas: [1] }), [[1, 2, 3]]);
});

test.run();
