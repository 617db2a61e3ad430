// How the state of partitions changes the findings of `doctor`.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Finding, well } from "./findings.ts";
import { type CheckedPartition, withPartitionProblem } from "./partitions.ts";

const test = suite("doctor's partition checks");

function check(hop: string, state: Partial<CheckedPartition>, minIsr?: number): Finding {
  const healthy = { topic: "t", partition: 0, leader: 1, replicas: [1, 2], inSyncReplicas: [1, 2] };
  const one = { ...healthy, ...state };
  const values = new Map(minIsr === undefined ? [] : [[one.topic, minIsr]]);
  return withPartitionProblem(well(hop), { partitions: [one], down: [3], minIsr: values }, "t");
}

test("groups and the named topic fail with their own partitions", () => {
  const offsets = { topic: "__consumer_offsets", leader: undefined };
  assert.is(check("groups", offsets).fault, "no leader for 1 partition (__consumer_offsets-0)");
  assert.equal(check("topic t", offsets), well("topic t"));
  assert.is(check("topic t", { leader: 3 }).fault, "no reachable leader for 1 partition (t-0)");
  assert.equal(check("controllers", { leader: 3 }), well("controllers"));
});

test("an ISR below min.insync.replicas is a fault, and an unread minimum is reported", () => {
  const shrunk = { inSyncReplicas: [1] };
  assert.match(check("topic t", shrunk, 2).fault ?? "", "rejected in 1 partition (t-0)");
  assert.match(check("topic t", shrunk).notChecked ?? "", "cannot read min.insync.replicas");
  assert.equal(check("topic t", shrunk, 1), well("topic t"));
  assert.equal(check("topic t", {}, 3), well("topic t"));
});

test.run();
