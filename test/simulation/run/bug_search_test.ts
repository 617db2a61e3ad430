// Which failures count as a catch, and which seeds are run to decide that.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BugSearch } from "./bug_search.ts";
import { type Outcome, outcomeOfNone } from "./outcome.ts";

const test = suite("BugSearch");

const SEEDS = [1, 2, 3, 4];

function failingAt(...failing: number[]) {
  const ran: number[] = [];
  const run = async (seed: number): Promise<Outcome> => {
    ran.push(seed);
    const failed = outcomeOfNone(seed, "A record is lost");
    return failing.includes(seed) ? failed : { ...failed, failure: undefined };
  };
  return Object.assign(run, { ran });
}

function failedSeeds(outcomes: readonly Outcome[]): number[] {
  return outcomes.filter(({ failure }) => failure !== undefined).map(({ seed }) => seed);
}

test("a seed that also fails without the bug catches nothing, and is reported", async () => {
  const search = new BugSearch();
  const outcomes = await search.run(SEEDS, { withBug: failingAt(4), withoutBug: failingAt(4) });
  assert.equal(failedSeeds(outcomes), []);
  assert.equal(failedSeeds(search.failedControls), [4]);
});

test("the search continues after such a seed, and later bugs skip it", async () => {
  const search = new BugSearch();
  const withoutBug = failingAt(2);
  const [first, second] = [failingAt(2, 3, 4), failingAt(2, 3, 4)];
  assert.equal(failedSeeds(await search.run(SEEDS, { withBug: first, withoutBug })), [3]);
  assert.equal(failedSeeds(await search.run(SEEDS, { withBug: second, withoutBug })), [3]);
  assert.equal(first.ran, [1, 2, 3]);
  assert.equal(second.ran, [1, 3]);
  assert.equal(withoutBug.ran, [2, 3]);
});

test("parallel searches share a control run", async () => {
  const search = new BugSearch();
  const runs = { withBug: failingAt(2), withoutBug: failingAt() };
  const results = await Promise.all([search.run(SEEDS, runs), search.run(SEEDS, runs)]);
  assert.equal(results.map(failedSeeds), [[2], [2]]);
  assert.equal(runs.withoutBug.ran, [2]);
});

test.run();
