// Which node's loss a cluster cannot survive, and the command that fixes it.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import { HEALTHY, way } from "../../diagnosis/testing/healthy.ts";
import { singlePointsOfFailure } from "./redundancy.ts";

const test = suite("single points of failure");

function found(facts: Partial<ReportFacts>): string {
  const findings = singlePointsOfFailure({ ...HEALTHY, ...facts });
  return findings.map(({ message, remedy }) => `${message}; ${remedy}`).join("\n");
}

const on = (topic: string, ...replicas: number[]) => {
  return { topic, partition: 0, leader: 1, replicas, inSyncReplicas: replicas };
};
const voters = (...ids: number[]) => {
  return { askedMs: 0, leaderId: 1, voters: ids.map((id) => ({ id, endOffset: 0 })) };
};
const withBrokers = (count: number) => ({ ...way, nodes: way.nodes.slice(0, count) });

test("a single node and a redundant cluster have no finding", () => {
  assert.is(found({ partitions: [on("t", 1, 2, 3), on("u", 1, 2)] }), "");
  assert.is(found({ way: withBrokers(1), quorum: voters(1), partitions: [on("t", 1)] }), "");
});

test("fewer than three voters", () => {
  assert.match(found({ quorum: voters(1) }), /^the loss of node 1 would stop.*add-controller/);
  assert.match(found({ quorum: voters(2, 1) }), /^the loss of one of nodes 1 and 2 would stop/);
});

test("a replica counts only when its copy is complete", () => {
  const moving = [{ topic: "a.b", partition: 0, adding: [1, 3] }];
  assert.is(
    found({ partitions: [on("a.b", 2, 1, 3)], moving }),
    "the loss of node 2 would lose records of 1 topic (a.b): the replication factor is 1; " +
      "`odradek topics alter --topic 'a\\.b' --replication-factor 3`",
  );
});

test("the command selects all topics only if none would lose replicas", () => {
  const many = Array.from({ length: 11 }, (_, i) => on(`t${i}`, 1));
  assert.match(found({ partitions: many }), "--topic '.*' ");
  assert.match(found({ partitions: [...many, on("wide", 1, 2, 3, 4)] }), "--topic 't0|t1|");
});

test("a minimum that requires all replicas", () => {
  const partitions = [on("t", 1, 2)];
  assert.match(found({ partitions }), /stop writes to 1 topic .*; `odradek topics .* 3`$/);
  assert.match(found({ partitions, way: withBrokers(2) }), "; run three brokers");
  const setting = { name: "min.insync.replicas", value: "3", source: "topic" };
  const topicSettings = new Map([["t", [setting]]]);
  assert.match(found({ topicSettings }), /--topic t min.insync.replicas=2`$/);
});

test.run();
