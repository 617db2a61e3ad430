// The explanations of a balancing plan.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { unresponsiveBroker } from "../snapshot/unknown.ts";
import { brokerWith, partitionWith, snapshotWith } from "../testing/snapshots.ts";
import { planRebalance } from "./plan.ts";

const test = suite("planRebalance");

test("a plan says why an empty broker with a nearly full volume receives nothing", () => {
  const space = { totalBytes: 100e9, usableBytes: 18e9 };
  const logDirs = [{ path: "/data", isOnline: true, isCordoned: false, ...space, replicas: [] }];
  const snapshot = snapshotWith({
    brokers: [brokerWith(1), brokerWith(2, { logDirs })],
    partitions: [0, 1].map((partition) => partitionWith([1], { partition, sizeBytes: 1e9 })),
  });
  const { moves, warnings } = planRebalance(snapshot, {});
  assert.equal(moves, []);
  assert.match(warnings.join(), /^The disks of broker 2 are 82 % full, .* only to 80 %/);
  const raised = planRebalance(snapshot, { maxDiskUsage: 0.95 });
  assert.equal([raised.moves.length, raised.warnings], [1, []]);
});

test("a lower replication factor drops a broker that is in the ISR but does not respond", () => {
  const snapshot = snapshotWith({
    brokers: [brokerWith(1), brokerWith(2, { state: "unreachable" })],
    partitions: [partitionWith([1, 2]), partitionWith([2, 1], { partition: 1 })],
    unknown: [unresponsiveBroker(2)],
  });
  const options = { replicationFactor: 1, goals: [] };
  assert.match(planRebalance(snapshot, options).obstacles.join(), /^Broker 2 .* --allow-unknown/);
  const { moves, obstacles } = planRebalance(snapshot, { ...options, allowUnknown: true });
  assert.equal([moves.flatMap(({ to }) => to), obstacles], [[1, 1], []]);
});

test.run();
