// The order of a rolling restart, and what prevents one.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { brokerWith, partitionWith, quorumWith, snapshotWith } from "../testing/snapshots.ts";
import { planRestart } from "./plan.ts";

const test = suite("restart plan");

test("brokers restart first, and the active controller last", () => {
  assert.equal(planRestart(snapshotWith({ quorum: quorumWith([1, 2, 9]) }), {}).steps, [
    "Restart node 3 at broker-3:9092 (broker)",
    "Restart node 2 at broker-2:9092 (broker, controller)",
    "Restart node 9 at controller-9:9093 (controller)",
    "Restart node 1 at broker-1:9092 (broker, active controller)",
  ]);
});

test("an unavoidable outage needs --allow-downtime, and a lagging replica is waited for", () => {
  const single = snapshotWith({ partitions: [partitionWith([2])] });
  assert.match(planRestart(single, {}).obstacles.join(), /^Node 2 .* Use --allow-downtime/);
  assert.equal(planRestart(single, { allowDowntime: true }).obstacles, []);
  const lagging = planRestart(
    snapshotWith({ partitions: [partitionWith([1, 2, 3], { isr: [1, 2] })] }),
    {},
  );
  assert.equal([lagging.obstacles.length, lagging.warnings.length], [0, 2]);
});

test("a node that is down is skipped, and an unknown one is rejected", () => {
  const brokers = [...snapshotWith().brokers, brokerWith(4, { state: "fenced" })];
  const { nodes, warnings, obstacles } = planRestart(snapshotWith({ brokers }), {});
  assert.equal([nodes.length, warnings, obstacles], [3, ["Down, and not restarted: node 4"], []]);
  assert.equal(planRestart(snapshotWith(), { nodes: [5] }).obstacles, [
    "There is no broker or voter 5",
  ]);
});

test.run();
