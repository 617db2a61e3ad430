// `odradek migrate check`: whether a Kafka cluster can move to Odradek node by node. Pure.

import { clusterFindings, downtimeFindings, ZOOKEEPER } from "./cluster_rules.ts";
import { configFindings } from "./config_rules.ts";
import type { MigrationFacts } from "./facts.ts";
import { isError, type Finding, mergedFindings } from "../health/finding.ts";
import { healthFindings } from "./health.ts";
import { type MigrationNode, withoutDetails } from "./nodes.ts";

export interface MigrationCheck {
  readonly clusterId: string | null;
  readonly nodes: readonly MigrationNode[];
  readonly blockers: readonly Finding[];
  readonly warnings: readonly Finding[];
}

/** `facts`: null for a cluster that uses ZooKeeper. */
export function checkMigration(facts: MigrationFacts | null): MigrationCheck {
  if (facts === null) return { clusterId: null, nodes: [], blockers: [ZOOKEEPER], warnings: [] };
  const findings = mergedFindings([
    ...clusterFindings(facts),
    ...configFindings(facts),
    ...healthFindings(facts),
    ...downtimeFindings(facts),
  ]);
  return {
    clusterId: facts.snapshot.clusterId,
    nodes: facts.nodes.map(withoutDetails),
    blockers: findings.filter(isError),
    warnings: findings.filter((finding) => !isError(finding)),
  };
}
