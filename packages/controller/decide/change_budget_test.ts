// What `controller_mutation_rate` lets one request change.

import { brokerRecord, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { errorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances, refuses } from "../testing/circumstances.ts";
import { decideCreatePartitions } from "../testing/decisions.ts";
import { ChangeBudget } from "./change_budget.ts";

const test = suite("ChangeBudget");

test("ChangeBudget.take lets one change overdraw, and refuses those after it", () => {
  const budget = new ChangeBudget(11, true);
  for (let i = 0; i < 4; i++) budget.take(3);
  refuses(() => budget.take(3), "THROTTLING_QUOTA_EXCEEDED");
  assert.equal([budget.taken, budget.isExceeded], [12, true]);
  refuses(() => new ChangeBudget(-0.5, true).take(1), "THROTTLING_QUOTA_EXCEEDED");
});

test("ChangeBudget.take refuses nothing to clients that do not know the error", () => {
  const budget = new ChangeBudget(-5, false);
  budget.take(100);
  assert.equal([budget.taken, budget.isExceeded], [100, false]);
});

test("decideCreatePartitions leaves a topic as it is when the budget is used up", () => {
  const image = imageOf([
    brokerRecord({ id: 1 }),
    ...topicRecords("a", 1, [{ replicas: [1] }]),
    ...topicRecords("b", 2, [{ replicas: [1] }]),
  ]);
  const topics = ["a", "b"].map((name) => ({ name, count: 2, assignments: [{ brokerIds: [1] }] }));
  const request = { topics, timeoutMs: 1000, validateOnly: false };
  const command = { request, mayAlter: () => true, budget: new ChangeBudget(0, true) };
  const { records, reply } = decideCreatePartitions(image, command, circumstances());
  const errors = reply.map(({ errorCode }) => errorName(errorCode));
  assert.equal(errors, ["NONE", "THROTTLING_QUOTA_EXCEEDED"]);
  assert.is(records.length, 1);
});

test.run();
