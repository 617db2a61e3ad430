// The verdicts of the application suite detect each kind of problem.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { taskNamed } from "../../scripts/tasks/table.ts";
import { deliveryProblems } from "./flow.ts";
import { type Grant, grantProblems } from "./grants.ts";
import { APPLICATIONS } from "./table.ts";

const test = suite("applications");

const GRANTS: Grant[] = [
  ["topic", "in", ["Read", "DescribeConfigs"], ""],
  ["transactionalId", "sink-*", ["Write"], ""],
];
const USES = [
  "job Allowed READ Topic in",
  "job Allowed DESCRIBE_CONFIGS Topic in",
  "job Allowed WRITE TransactionalId sink-1",
];

function problemsOf(...decisions: string[]): string[] {
  const lines = decisions.map((decision) => {
    const [user, verdict, operation, type, name] = decision.split(" ");
    return (
      `Principal = User:${user} is ${verdict} operation = ${operation} from host = 127.0.0.1 ` +
      `on resource = ${type}:LITERAL:${name} for request = Fetch with resourceRefCount = 1`
    );
  });
  return grantProblems("job", GRANTS, lines.join("\n"));
}

test("deliveryProblems reports lost and foreign records, and forbidden duplicates", () => {
  assert.equal(deliveryProblems([2, 0, 1], 3, "exactly once"), []);
  assert.equal(deliveryProblems([0, 1, 1], 3, "exactly once"), ["1 is duplicated", "2 is lost"]);
  assert.equal(deliveryProblems([0, 1, 1], 3, "at least once"), ["2 is lost"]);
  for (const foreign of [-1, 1, Number.NaN]) {
    assert.equal(deliveryProblems([0, foreign], 1, "at least once"), [`${foreign} was never sent`]);
  }
});

test("grantProblems reports the user's denied requests", () => {
  assert.equal(problemsOf(...USES, "other Denied READ Topic out"), []);
  assert.equal(problemsOf(...USES, "job Denied READ Topic out"), [
    "denied: READ on Topic out, for Fetch",
  ]);
});

test("grantProblems counts only a use with the same user, operation and resource", () => {
  const similar = [
    "other Allowed READ Topic in",
    "job Allowed DESCRIBE Topic in",
    "job Allowed READ Group in",
    "job Allowed READ Topic in-2",
  ];
  assert.equal(problemsOf(...USES.slice(1), ...similar), ["unused: Read on topic in"]);
});

test("every application is in one scheduled job", () => {
  const scheduled = taskNamed("applications").scheduled?.flatMap((job) => job.split(" "));
  assert.equal(scheduled?.sort(), APPLICATIONS.map(({ name }) => name).sort());
});

test.run();
