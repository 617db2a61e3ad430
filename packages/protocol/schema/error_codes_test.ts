// The error codes that are found in responses.

import { runSteps } from "@odradek/base/steps";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Fetch } from "../messages/fetch.ts";
import { FindCoordinator } from "../messages/find_coordinator.ts";
import { Metadata } from "../messages/metadata.ts";
import { Produce } from "../messages/produce.ts";
import { EncodedArray } from "./array.ts";
import { ErrorCodes } from "./error_codes.ts";
import { StepwiseEncoder } from "./stepwise.ts";

const test = suite("schema/error_codes");

const partitions = [{ errorCode: 0 }, { errorCode: 6 }, { errorCode: 6 }];
const encoded = new EncodedArray(1, [], new Map([[5, 7]]));

for (const [api, version, draft, expected] of [
  [Produce, 12, { responses: [{ partitionResponses: partitions }] }, { 0: 1, 6: 2 }],
  [Fetch, 12, { responses: [{ partitions }, { partitions }] }, { 0: 3, 6: 4 }],
  [FindCoordinator, 3, { errorCode: 15, coordinators: partitions }, { 15: 1 }],
  [FindCoordinator, 4, { errorCode: 15, coordinators: partitions }, { 0: 1, 6: 2 }],
  [Metadata, 13, { topics: encoded }, { 5: 7 }],
  [Produce, 3, { responses: [null, { partitionResponses: null }] }, {}],
] as const) {
  test(`ErrorCodes counts the codes of ${api.name} version ${version}`, () => {
    const counts: Record<number, number> = {};
    const countError = (_: number, code: number, count: number): void => {
      counts[code] = (counts[code] ?? 0) + count;
    };
    ErrorCodes.of(api.response, version).count(draft, { countError }, 0);
    assert.equal(counts, expected);
  });
}

test("ErrorCodes counts a response that was encoded in steps with one call per code", () => {
  const topics = [10, 3000].map((length) => ({
    name: "t",
    partitions: Array.from({ length }, (_, i) => ({ partitionIndex: i, errorCode: 5 * (i % 2) })),
  }));
  const response = runSteps(StepwiseEncoder.of(Metadata.response, 12).encodeArrays({ topics }));
  const calls: string[] = [];
  const countError = (_: number, code: number, count: number) => calls.push(`${code}: ${count}`);
  ErrorCodes.of(Metadata.response, 12).count(response, { countError }, 0);
  assert.equal(calls, ["0: 1507", "5: 1505"]);
});

test.run();
