// Applies the health rules to a migration in either direction, and adds the conditions that are
// not unhealthy, but under which no node should be replaced.

import { snapshotFacts } from "../diagnosis/snapshot_facts.ts";
import type { Finding } from "../health/finding.ts";
import { findingsOf, rulesOf } from "../health/rules.ts";
import { brokerOf, type ClusterSnapshot, partitionName } from "../snapshot/snapshot.ts";
import { counted } from "../texts.ts";
import { migrationFinding } from "./codes.ts";
import type { MigrationFacts } from "./facts.ts";
import { topicMask } from "../health/hidden_names.ts";

/** Whether no health rule has an error or an unknown result, blocker or not. */
export function isHealthy({ health, snapshot }: MigrationFacts): boolean {
  const findings = findingsOf({ ...health, ...snapshotFacts(snapshot) }, rulesOf("state"));
  return findings.every(({ severity }) => severity === "warning");
}

/** Here an error is a blocker. All other findings become warnings, whatever their severity. */
export function healthFindings(facts: MigrationFacts): Finding[] {
  const state = { ...facts.health, ...snapshotFacts(facts.snapshot) };
  // `downtimeFindings` reports single points of failure, for each node.
  const rules = rulesOf("state").filter(({ code }) => code !== "single-point-of-failure");
  const findings = rules.flatMap((rule) =>
    findingsOf(state, [rule]).map(
      (one): Finding => ({
        ...one,
        code: rule.migrationBlocker ?? one.code,
        severity: rule.migrationBlocker === undefined ? "warning" : "error",
        message: `${one.subject}: ${one.message}`,
      }),
    ),
  );
  return [
    ...uninspectedBrokers(facts, findings),
    ...findings,
    ...reassignments(facts.snapshot),
    ...directoryMoves(facts.snapshot),
  ];
}

/** The rules miss a broker that has failed since their probe, or that Kafka 3 no longer lists. */
function uninspectedBrokers(
  { snapshot, nodes }: MigrationFacts,
  known: readonly Finding[],
): Finding[] {
  const isKnown = (id: number): boolean =>
    known.some(({ code, subject }) => code === "node-down" && subject.startsWith(`node ${id} `));
  return nodes
    .filter(
      ({ id, roles, software }) => roles.includes("broker") && software === null && !isKnown(id),
    )
    .map(({ id }) => {
      const isFenced = (brokerOf(snapshot, id)?.state ?? "fenced") === "fenced";
      return migrationFinding("node-down", {
        message: `Broker ${id} ${isFenced ? "is fenced" : "does not respond"}`,
        remedy: "Start it, or unregister it if it is permanently gone",
      });
    });
}

function reassignments({ partitions }: ClusterSnapshot): Finding[] {
  const moving = partitions.filter(({ adding, removing }) => adding.length + removing.length > 0);
  if (moving.length === 0) return [];
  const names = moving.map(partitionName);
  const message = `A reassignment is in progress for ${counted("partition", names)}`;
  const remedy = "Wait for it, or cancel it with `odradek reassign-partitions cancel`";
  return [migrationFinding("reassignment", { message, remedy })];
}

function directoryMoves(snapshot: ClusterSnapshot): Finding[] {
  const mask = topicMask(snapshot) ?? String;
  return snapshot.brokers.flatMap(({ id, logDirs }) =>
    logDirs.flatMap(({ path, replicas }) => {
      const future = replicas
        .filter(({ isFuture }) => isFuture)
        .map(({ topic, partition }) => partitionName({ topic: mask(topic), partition }));
      if (future.length === 0) return [];
      const message = `A move to ${path} is in progress for ${counted("replica", future)}`;
      const remedy = "Let it finish before you replace the node";
      return migrationFinding("future-replica", { nodes: [id], message, remedy });
    }),
  );
}
