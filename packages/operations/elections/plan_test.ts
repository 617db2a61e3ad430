// Which replica a recovery plan elects, and what blocks it.

import { ZERO_UUID } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { planRecovery } from "./plan.ts";
import type { OfflinePartition, Survivor } from "./survivors.ts";

const test = suite("planRecovery");

/** The replicas are on brokers 1, 2 and so on. */
function offline(...drafts: readonly Partial<Survivor>[]): OfflinePartition {
  const replicas = drafts.map(
    (draft, i): Survivor => ({
      broker: i + 1,
      state: "live",
      standing: "out-of-sync",
      lastEpoch: null,
      endOffset: null,
      isLeaving: false,
      ...draft,
    }),
  );
  return {
    topic: "t",
    topicId: ZERO_UUID,
    partition: 0,
    leaderEpoch: 9,
    isTiered: false,
    replicas,
  };
}

function log(lastEpoch: number | null, endOffset: number): Partial<Survivor> {
  return { lastEpoch, endOffset };
}

function candidateOf(...drafts: readonly Partial<Survivor>[]): number | null | undefined {
  return planRecovery([offline(...drafts)]).partitions[0]?.candidate;
}

test("the highest epoch wins, then the longest log, then the first replica that stays", () => {
  assert.is(candidateOf(log(1, 90), log(2, 10), log(2, 20)), 3);
  assert.is(candidateOf(log(2, 20), log(2, 20)), 1);
  assert.is(candidateOf({ ...log(2, 20), isLeaving: true }, log(2, 20)), 2);
});

test("a log without an epoch is compared by its end offset", () => {
  assert.is(candidateOf(log(null, 0), log(0, 5)), 2);
  assert.is(candidateOf(log(3, 50), log(null, 100)), 2);
  assert.is(candidateOf(log(null, 0), log(null, 0)), 1);
});

test("a replica that does not report its log is an obstacle with an override", () => {
  const partitions = [offline({ state: "unknown", problem: "does not respond" }, log(1, 5))];
  assert.match(planRecovery(partitions).obstacles.join(), /^Broker 1 does not .*--allow-unknown/);
  assert.equal(planRecovery(partitions, { allowUnknown: true }).obstacles, []);
});

test("a withheld replica is never elected, and is an obstacle only if it has more", () => {
  const withheld = (end: number): OfflinePartition[] => [
    offline({ ...log(1, end), state: "withheld" }, log(1, 5)),
  ];
  assert.equal(planRecovery(withheld(5)).obstacles, []);
  assert.match(planRecovery(withheld(6)).obstacles.join(), /withheld .*--allow-data-loss/);
  const { obstacles, partitions } = planRecovery(withheld(6), { allowDataLoss: true });
  assert.equal([obstacles, partitions[0]?.candidate], [[], 2]);
});

test("a partition without a live replica does not block the others", () => {
  const stranded = offline({ state: "down" }, { state: "failed" });
  assert.match(planRecovery([stranded]).obstacles.join(), /^No replica of 1 partition/);
  const plan = planRecovery([stranded, { ...offline(log(1, 5)), partition: 1 }]);
  assert.equal(plan.steps, ["Elect broker 1 as the leader of 1 partition (t-1)"]);
  assert.equal(plan.obstacles, []);
});

test.run();
