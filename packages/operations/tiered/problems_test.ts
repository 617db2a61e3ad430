// How the state of tiered partitions affects health checks, plans and migrations.

import type { DescribedTiering } from "@odradek/client";
import { addressOf } from "@odradek/metadata/extensions/keys";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { planDecommission } from "../decommission/plan.ts";
import { checkMigration } from "../migrate/check.ts";
import { rollbackFindings } from "../migrate/rollback/rules.ts";
import { factsWith } from "../testing/migration_facts.ts";
import { brokerWith, partitionWith, snapshotWith, tieredLogDirs } from "../testing/snapshots.ts";
import { type TieringState, tieredPartitions, tieringProblems } from "./problems.ts";

const test = suite("tiered partitions");

test("the leader's report decides the state, and only stuck uploads are a problem", () => {
  const cases: [Partial<DescribedTiering>, TieringState, RegExp][] = [
    [{ lagBytes: 1e9, lagMs: 60_000 }, "ok", /^$/],
    [{ isCopyDisabled: true }, "paused", /^$/],
    [{ isCopyDisabled: true, storeError: "timeout" }, "failing", /reports: timeout$/],
    [{ isConfirmed: false }, "starting", /^$/],
    [{ isConfirmed: false, lagMs: 1e6 }, "lagging", /15 minutes behind for 1 partition/],
    [{ storeError: "AccessDenied" }, "failing", /broker 2 reports: AccessDenied/],
    [{ haltReason: "diverged", storeError: "timeout" }, "halted", /reports: diverged$/],
    [{ isLeader: false }, "no-leader", /^no leader/],
  ];
  const follower = tieredLogDirs({ isLeader: false, isConfirmed: false });
  for (const [fields, state, expected] of cases) {
    const brokers = { 1: follower, 2: tieredLogDirs(fields), 3: follower };
    const partitions = tieredPartitions(Object.entries(brokers));
    assert.equal([partitions.length, partitions[0]?.state], [1, state]);
    assert.match(tieringProblems(partitions)[0]?.message ?? "", expected);
  }
});

test("a plan counts only the bytes that a new replica copies", () => {
  const partitions = [partitionWith([1, 2], { sizeBytes: 1000, copyBytes: 100 })];
  assert.is(planDecommission(snapshotWith({ partitions }), { id: 2 }).bytesToCopy, 100);
});

test("a topic that Odradek has tiered blocks a rollback to Kafka, but not the check", () => {
  const brokers = [1, 2, 3].map((id) => brokerWith(id, { logDirs: tieredLogDirs() }));
  const topicConfigs = new Map([["orders", new Map([["remote.storage.enable", "true"]])]]);
  const extensionState = [addressOf(EXTENSION_STATE.tieringId, "orders")];
  const facts = factsWith({ snapshot: snapshotWith({ brokers }), topicConfigs, extensionState });
  assert.equal(checkMigration(facts).blockers, []);
  assert.is(rollbackFindings(facts)[0]?.code, "tiered-topic");
});

test.run();
