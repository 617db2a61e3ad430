// Tests that the balancer's health check, which visits every partition, runs in short steps.

import { imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { healthOf } from "./health.ts";

const test = suite("balancing health");

test("ten times the partitions take ten times the steps", () => {
  const stepsFor = (length: number): number => {
    const partitions = Array.from({ length }, () => ({ replicas: [1] }));
    return [...healthOf(imageOf(topicRecords("t", 1, partitions)), new Set())].length;
  };
  assert.equal([stepsFor(256), stepsFor(2560)], [2, 20]);
});

test.run();
