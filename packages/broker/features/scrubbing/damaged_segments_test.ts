// The list of damaged segments, and the backoff of their checks.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { testUuid } from "../../testing/images.ts";
import { DamagedSegments } from "./damaged_segments.ts";

const test = suite("damaged segments");

const SEGMENT = { topicId: testUuid(1), partition: 0, baseOffset: 100 };

test("a partition has unrepaired damage until a repair succeeds", () => {
  const damaged = new DamagedSegments(new SimulatedClock());
  const entry = damaged.add(SEGMENT);
  assert.ok(damaged.hasUnrepaired(SEGMENT));
  assert.not.ok(damaged.hasUnrepaired({ ...SEGMENT, partition: 1 }));
  entry.isRepaired = true;
  assert.equal([damaged.hasUnrepaired(SEGMENT), damaged.unrepairedCount], [false, 0]);
});

test("the backoff grows to an hour, and stays there after years of attempts", () => {
  const damaged = new DamagedSegments(new SimulatedClock());
  const entry = damaged.add(SEGMENT);
  const delays = Array.from({ length: 10_000 }, () => {
    damaged.postpone(entry, Number.MAX_SAFE_INTEGER);
    return damaged.nextDueInMs;
  });
  assert.equal([delays[0], delays[1], delays.at(-1)], [4000, 16_000, 3_600_000]);
});

test.run();
