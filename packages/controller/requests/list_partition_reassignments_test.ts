// What is told of reassignments to those who may not see them.

import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { listPartitionReassignmentsEndpoint } from "./list_partition_reassignments.ts";

const test = suite("requests/list_partition_reassignments");

test("ListPartitionReassignments names what it refuses to tell", () => {
  const hooks = { authorize: () => false };
  const none = {} as never;
  const { handle, refuse } = listPartitionReassignmentsEndpoint(none, hooks as never, none);
  const request = { timeoutMs: 1000, topics: [{ name: "t", partitionIndexes: [3] }] };
  assert.throws(
    () => handle(request, {} as never),
    (error: Refusal) => error.error === "CLUSTER_AUTHORIZATION_FAILED",
  );
  const refusal = new Refusal("CLUSTER_AUTHORIZATION_FAILED", "No");
  const partition = { partitionIndex: 3, replicas: [], addingReplicas: [], removingReplicas: [] };
  const refused = { errorCode: refusal.code, errorMessage: "No" };
  const topics = [{ name: "t", partitions: [partition] }];
  assert.equal(refuse(request, refusal, 0), { ...refused, topics });
  assert.equal(refuse({ ...request, topics: null }, refusal, 0), { ...refused, topics: [] });
});

test.run();
