// How the state of partitions changes the findings of `doctor`.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { HEALTHY, way } from "../diagnosis/testing/healthy.ts";
import { rulesOf } from "../health/rules.ts";
import { doctorHops, type Hop, uniqueHops } from "./hops.ts";

const test = suite("doctor's partition checks");

const well = (hop: string): Hop => ({ hop, fault: null, remedy: null });
const wanted = { offsets: undefined, named: undefined, isThere: true, isAutomatic: true };
/** Node 3 is unreachable. */
const nodes = way.nodes.map(({ node, visit }) => ({
  node,
  visit: node.id === 3 ? { ...visit, deadEnd: "refused" as const } : visit,
}));

function check(name: string, state: object, minIsr?: number): Hop {
  const healthy = { topic: "t", partition: 0, leader: 1, replicas: [1, 2], inSyncReplicas: [1, 2] };
  const one = { ...healthy, ...state };
  const settings = [{ name: "min.insync.replicas", value: `${minIsr}`, source: "topic" }];
  const facts = {
    ...HEALTHY,
    way: { ...way, bootstraps: nodes.map(({ visit }) => visit), nodes, wanted, topic: "t" },
    partitions: [one],
    topicSettings: new Map(minIsr === undefined ? [] : [[one.topic, settings]]),
  };
  const found = doctorHops(facts, rulesOf("state")).find(({ hop }) => hop === name);
  assert.ok(found, name);
  return found;
}

test("a broker that is also a bootstrap server fails both hops", () => {
  assert.is(check("bootstrap kafka:9093", {}).fault, "connection refused");
  assert.is(check("node 3 at kafka:9093", {}).fault, "connection refused");
});

test("groups and the named topic fail with their own partitions", () => {
  const offsets = { topic: "__consumer_offsets", leader: undefined };
  assert.match(check("groups", offsets).fault ?? "", "(__consumer_offsets-0) without a leader");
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

test("JSON lists a hop once, with its fault", () => {
  const warning = { hop: "partitions", fault: null, remedy: null, warning: "under-replicated" };
  const fault = { hop: "partitions", fault: "offline", remedy: null };
  assert.equal(uniqueHops([warning, fault]), [{ ...fault, others: [warning] }]);
});

test.run();
