// Subscriptions by regular expression: when they are scanned, and what a result changes.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import { ConsumerGroupBench, imageWith, owning } from "../../testing/groups/consumer_bench.ts";

const test = suite("consumer group patterns");

const byPattern = (pattern: string) => ({
  subscribedTopicNames: [],
  subscribedTopicRegex: pattern,
});

function resolve(
  bench: ConsumerGroupBench,
  results: Record<string, string[] | null>,
  behind = 0,
): void {
  const matches = Object.entries(results).map(([pattern, topics]) => ({ pattern, topics }));
  const metadataEndOffset = bench.image.endOffset - behind;
  bench.ask({ type: "patternsResolved", groupId, matches, metadataEndOffset });
}

/** Member `a` has `u` through the pattern `u+`, at epoch 2. */
function resolved(behind = 0): ConsumerGroupBench {
  const bench = new ConsumerGroupBench();
  const { epoch, assigned, reply } = bench.joinAs("a", byPattern("u+"));
  assert.equal([epoch, assigned, reply?.patternsToResolve], [1, [], ["u+"]]);
  resolve(bench, { "u+": ["u"] }, behind);
  assert.equal(bench.beat("a", 1).assigned, ["u0", "u1"]);
  return bench;
}

/** The time until a heartbeat of `a` starts a scan, in steps of a second. */
function secondsToScan(bench: ConsumerGroupBench): number {
  for (let seconds = 1; ; seconds++) {
    bench.pass(1000);
    const epoch = bench.consumer.members.get("a")?.epoch ?? 0;
    if (bench.beat("a", epoch).reply?.patternsToResolve !== undefined) return seconds;
  }
}

test("a scan follows new topics, new ACLs, new patterns and loading after 10 seconds", () => {
  const changes: ((bench: ConsumerGroupBench) => unknown)[] = [
    (bench) => (bench.image = { ...imageWith({ u: 2, v: 1 }), acls: bench.image.acls }),
    (bench) => (bench.image = { ...bench.image, acls: bench.image.acls.with("x", {} as never) }),
    (bench) => bench.joinAs("b", byPattern("t+")),
    (bench) => bench.restart(),
  ];
  for (const change of changes) {
    const bench = resolved();
    change(bench);
    assert.is(secondsToScan(bench), 11);
  }
  assert.is(secondsToScan(resolved()), 601);
});

test("a scan is repeated if it used old metadata or never finished", () => {
  const bench = resolved(1);
  assert.is(secondsToScan(bench), 11);
  assert.is(secondsToScan(bench), 30);
});

test("the same result, or a failed scan, does not raise the epoch", () => {
  const bench = resolved();
  resolve(bench, { "u+": ["u"], "unused": ["t"] });
  resolve(bench, { "u+": null });
  assert.equal([bench.consumer.epoch, [...bench.consumer.resolved.keys()]], [2, ["u+"]]);
  resolve(bench, { "u+": [] });
  assert.equal(bench.beat("a", 2).assigned, []);
});

test("a resolved pattern counts at once, and is deleted with its last subscriber", () => {
  const bench = resolved();
  assert.is(bench.joinAs("b", byPattern("u+")).epoch, 3);
  bench.beat("a", -1);
  assert.is(bench.consumer.resolved.size, 1);
  bench.beat("b", -1);
  assert.is(bench.replayed().groups.size, 1);
  assert.is(bench.consumer.resolved.size, 0);
});

test("partitions move on when their owner switches to a pattern that matches nothing", () => {
  const bench = resolved();
  bench.joinAs("b", byPattern("u+"));
  bench.beat("a", 2, owning([]));
  bench.beat("a", 3, { subscribedTopicRegex: "none", ...owning([]) });
  resolve(bench, { "u+": ["u"], "none": [] });
  assert.equal(bench.beat("b", 3).assigned, ["u0", "u1"]);
});

test("a group has at most 1000 different patterns", () => {
  const bench = new ConsumerGroupBench();
  for (let i = 0; i < 1000; i++) bench.joinAs(`m${i}`, byPattern(`p${i}`));
  assert.is(bench.joinAs("a", byPattern("more")).error, "INVALID_REQUEST");
  assert.is(bench.joinAs("a", byPattern("p0")).error, "NONE");
});

test.run();
