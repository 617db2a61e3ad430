// The order and the safety of `odradek migrate status`.

import { freshLevels, metadataVersionNamed } from "@odradek/metadata/features";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { HEALTHY } from "../diagnosis/testing/healthy.ts";
import { factsWith, nodeWith } from "../testing/migration_facts.ts";
import { partitionWith, snapshotWith } from "../testing/snapshots.ts";
import type { InspectedNode, Software } from "./nodes.ts";
import { migrationStatus } from "./status.ts";

const test = suite("migrate status");

/** Replaces each node that the status names, in a cluster of three controllers and two brokers. */
function orderOf(from: Software, target: Software): number[] {
  const order: number[] = [];
  for (;;) {
    const nodes = [1, 2, 3, 4, 5].map((id) =>
      nodeWith(id, {
        roles: id > 3 ? ["broker"] : ["controller"],
        software: order.includes(id) ? target : from,
      }),
    );
    const { next, isSafe, isComplete } = migrationStatus(factsWith({ nodes }), target);
    assert.equal([isSafe, isComplete], [true, next === null]);
    if (next === null) return order;
    order.push(next);
  }
}

function running(...software: (Software | null)[]): InspectedNode[] {
  return software.map((one, i) => nodeWith(i + 1, { software: one }));
}

test("brokers move first and return last; the active controller follows the others", () => {
  assert.equal(orderOf("kafka", "odradek"), [4, 5, 2, 3, 1]);
  assert.equal(orderOf("odradek", "kafka"), [2, 3, 1, 4, 5]);
});

test("it is unsafe until the replaced node is in sync, also after the last one", () => {
  const snapshot = snapshotWith({ partitions: [partitionWith([1, 2, 3], { isr: [1, 3] })] });
  const half = migrationStatus(
    factsWith({ snapshot, nodes: running("kafka", "odradek", "kafka") }),
    "odradek",
  );
  assert.equal([half.next, half.isSafe, half.reasons.length], [3, false, 2]);
  assert.match(
    half.reasons.join("\n"),
    /node 2 fell out of the ISR.*\n.*below min\.insync\.replicas/,
  );
  const nodes = running("odradek", "odradek", "odradek");
  const done = migrationStatus(factsWith({ snapshot, nodes }), "odradek");
  assert.equal([done.isComplete, done.isSafe], [true, false]);
});

test("no node is next while the pending one is down or unknown", () => {
  const down = migrationStatus(factsWith({ nodes: running("kafka", null, "kafka") }), "odradek");
  assert.equal([down.next, down.isSafe, down.isComplete], [null, false, false]);
  const nodes = [nodeWith(1, { roles: ["controller"], software: null })];
  const unknown = migrationStatus(factsWith({ nodes }), "odradek");
  assert.equal([unknown.next, unknown.isSafe], [null, false]);
  assert.match(unknown.reasons.join(), "--bootstrap-controller");
});

test("a blocker stops the node that it concerns, and never a rollback", () => {
  const configs = { "create.topic.policy.class.name": "example.Policy" };
  const blocked = nodeWith(3, { configs });
  const before = factsWith({ nodes: [...running("kafka", "kafka"), blocked] });
  assert.is(migrationStatus(before, "odradek").isSafe, true);
  const facts = factsWith({ nodes: [...running("kafka", "odradek"), blocked] });
  assert.match(migrationStatus(facts, "odradek").reasons.join(), "create.topic.policy.class.name");
  const topicConfigs = new Map([["archive", new Map([["remote.storage.enable", "true"]])]]);
  assert.is(migrationStatus({ ...before, topicConfigs }, "odradek").isSafe, false);
  const back = migrationStatus({ ...facts, topicConfigs }, "kafka");
  assert.equal([back.next, back.isSafe], [2, true]);
});

test("a rollback warns of Odradek's group configs", () => {
  const groupConfigs = new Map([
    ["workers", new Map([["odradek.share.key.order.enable", "true"]])],
    ["others", new Map([["share.auto.offset.reset", "earliest"]])],
  ]);
  const facts = factsWith({ groupConfigs, nodes: running("odradek", "odradek", "odradek") });
  const { warnings, isSafe } = migrationStatus(facts, "kafka");
  assert.is(isSafe, true);
  assert.match(warnings[0]?.message ?? "", "1 group (workers)");
  assert.equal(migrationStatus(facts, "odradek").warnings, []);
});

test("the rollback release follows from all feature levels", () => {
  const releaseFor = (features: ReadonlyMap<string, number>): string | null =>
    migrationStatus(factsWith({ features }), "odradek").rollbackRelease;
  const levelsOf = (release: string) => freshLevels(metadataVersionNamed(release));
  assert.is(releaseFor(levelsOf("3.7")), "3.9");
  assert.is(releaseFor(levelsOf("3.9").set("kraft.version", 1)), "3.9");
  assert.is(releaseFor(levelsOf("4.2")), "4.2");
  assert.is(releaseFor(levelsOf("4.2").set("share.version", 2)), "4.4");
  assert.is(releaseFor(levelsOf("4.2").set("new.version", 1)), null);
});

test("no broker moves to Odradek while a dedicated controller is unknown", () => {
  const nodes = [
    nodeWith(1, { roles: ["controller"], software: null }),
    nodeWith(2, { roles: ["broker"] }),
  ];
  const { next, isSafe, reasons } = migrationStatus(factsWith({ nodes }), "odradek");
  assert.equal([next, isSafe], [2, false]);
  assert.match(reasons.join(), "--bootstrap-controller: node 1");
});

test("it repeats the check's warnings for the next node", () => {
  const details = { defaultConfigs: new Map([["num.partitions", "7"]]) };
  const warningsWith = (id: number): string[] => {
    const nodes = [1, 2, 3].map((one) => nodeWith(one, one === id ? { details } : {}));
    return migrationStatus(factsWith({ nodes }), "odradek").warnings.map(({ code }) => code);
  };
  assert.equal([warningsWith(2), warningsWith(3)], [["changed-default"], []]);
});

test("a rollback waits for a value that Kafka cannot parse, and warns of new configs", () => {
  const topicConfigs = new Map([
    ["pasted", new Map([["retention.ms", "5\u00a0"]])],
    ["dlq", new Map([["errors.deadletterqueue.group.enable", "true"]])],
  ]);
  const facts = factsWith({ topicConfigs, nodes: running("odradek", "odradek", "odradek") });
  const { isSafe, reasons, warnings } = migrationStatus(facts, "kafka");
  assert.is(isSafe, false);
  assert.match(reasons.join(), /^Topic pasted: .*retention\.ms .*U\+00A0/);
  assert.match(warnings[0]?.message ?? "", "1 topic (dlq)");
});

test("a rollback warns that topic policies end", () => {
  const configs = { "odradek.topic.policies": "*:deletion=deny" };
  const nodes = [1, 2, 3].map((id) => nodeWith(id, { software: "odradek", configs }));
  const status = JSON.stringify(migrationStatus(factsWith({ nodes }), "kafka"));
  assert.match(status, "Kafka does not enforce odradek.topic.policies");
});

test("a rollback waits until continuous balancing is off and has finished", () => {
  const reasonsWith = (dynamic: Record<string, string>): string => {
    const configs = { "odradek.balancing.enable": "true" };
    const details = { dynamicConfigs: new Map(Object.entries(dynamic)) };
    const nodes = [1, 2, 3].map((id) => nodeWith(id, { software: "odradek", configs, details }));
    return migrationStatus(factsWith({ nodes }), "kafka").reasons.join();
  };
  const off = { "odradek.balancing.enable": "false" };
  assert.match(reasonsWith({}), /^Continuous balancing is on/);
  assert.match(reasonsWith({ ...off, "odradek.balancing.state": "t:0" }), "unfinished moves");
  assert.is(reasonsWith(off), "");
});

test("an error or an unknown result that blocks no step is safe but not healthy", () => {
  const nodes = running("odradek", "odradek", "odradek");
  assert.is(migrationStatus(factsWith({ nodes }), "odradek").isHealthy, true);
  for (const source of ["point 1", null]) {
    const health = { ...HEALTHY, restores: [{ topic: "t", source }] };
    const status = migrationStatus(factsWith({ nodes, health }), "odradek");
    assert.equal([status.isComplete, status.isSafe, status.isHealthy], [true, true, false]);
  }
});

test.run();
