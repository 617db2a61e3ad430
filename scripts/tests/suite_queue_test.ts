// Every suite is handed out once, and those of an area stay with one worker.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SuiteQueue } from "./suite_queue.ts";

const test = suite("suite queue");

const PATHS = ["p/a/1", "p/a/2", "p/a/3", "p/a/4", "p/b/1", "p/c/1"];
const takenBy = (queue: SuiteQueue) => [0, 1, 0, 1, 1, 0, 1].map((worker) => queue.take(worker));

test("a worker shares another's area only when no other is left", () => {
  const expected = ["p/a/1", "p/b/1", "p/a/2", "p/c/1", "p/a/3", "p/a/4", undefined];
  assert.equal(takenBy(new SuiteQueue(PATHS, false)), expected);
});

test("long suites keep their order", () => {
  assert.equal(takenBy(new SuiteQueue(PATHS, true)), [...PATHS, undefined]);
});

test.run();
