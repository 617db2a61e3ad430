// Which series of errors suggest that a connection has reached the wrong node.

import { systemClock } from "@odradek/base";
import { errorCode, type ErrorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RoutingErrors } from "./routing_errors.ts";

const test = suite("RoutingErrors");

const fetched = (partitionIndex: number, error: ErrorName = "NOT_LEADER_OR_FOLLOWER") => ({
  errorCode: 0,
  responses: [{ topic: "t", partitions: [{ partitionIndex, errorCode: errorCode(error) }] }],
});

type Case = [what: string, intervalMs: number, response: (n: number) => object, first: number];
const CASES: readonly Case[] = [
  ["one partition", 1000, () => fetched(0), 5],
  ["one partition between successes", 1000, (n) => fetched(0, n % 2 ? "NONE" : undefined), 8],
  ["a coordinator", 1000, () => ({ errorCode: errorCode("NOT_COORDINATOR") }), 5],
  ["a short burst", 100, () => fetched(0), -1],
  ["leaders that move one by one", 1000, (n) => fetched(n), -1],
  ["rare errors", 60_000, () => fetched(0), -1],
  ["another error", 1000, () => fetched(0, "OFFSET_OUT_OF_RANGE"), -1],
];

for (const [what, intervalMs, response, first] of CASES) {
  test(`persistentIn ${first < 0 ? "ignores" : "reports"} ${what}`, () => {
    let nowMs = 0;
    const errors = new RoutingErrors({ ...systemClock, monotonic: () => nowMs });
    const found = Array.from({ length: 20 }, (_, n) => {
      nowMs += intervalMs;
      return errors.persistentIn("Fetch", response(n));
    });
    assert.is(found.findIndex(Boolean), first);
  });
}

test.run();
