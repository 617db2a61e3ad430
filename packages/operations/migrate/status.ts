// `odradek migrate status`: which node to replace next, and whether that is safe now. Pure.

import {
  freshLevels,
  KRAFT_VERSION,
  METADATA_VERSIONS,
  metadataVersionNamed,
} from "@odradek/metadata/features";
import { canStop } from "../health/can_stop.ts";
import { checkMigration } from "./check.ts";
import {
  downtimeFindings,
  OLDEST_RELEASE,
  unknownControllers,
  ZOOKEEPER,
} from "./cluster_rules.ts";
import { MIGRATION_SUBJECT } from "./codes.ts";
import { odradekFileFindings } from "./config_rules.ts";
import type { MigrationFacts } from "./facts.ts";
import { isError, type Finding } from "../health/finding.ts";
import { healthFindings, isHealthy } from "./health.ts";
import { type MigrationNode, releaseOf, type Software, withoutDetails } from "./nodes.ts";
import { rollbackFindings } from "./rollback/rules.ts";
import { checkKafkaFile } from "./rollback/settings.ts";

export interface MigrationStatus {
  readonly clusterId: string | null;
  readonly target: Software;
  readonly nodes: readonly MigrationNode[];
  /** Whether every node runs the target. */
  readonly isComplete: boolean;
  /** Null if the migration is complete, or the software of the next node is unknown. */
  readonly next: number | null;
  /** Whether `next` can stop now; of a complete migration, whether no blocker remains. */
  readonly isSafe: boolean;
  /** False if a health check fails or cannot run, even one that blocks no step, as of backups. */
  readonly isHealthy: boolean;
  /** Why it is not safe. */
  readonly reasons: readonly string[];
  /** The reasons that have a code and a remedy. The others are the cost of stopping `next`. */
  readonly blockers: readonly Finding[];
  /** The costs of stopping `next` that waiting does not remove, with their remedies. */
  readonly downtime: readonly Finding[];
  /** The warnings about the next node, a given file, the rollback or the cluster's health. */
  readonly warnings: readonly Finding[];
  /** The oldest Kafka release known to support the finalized feature levels, such as "4.1". */
  readonly rollbackRelease: string | null;
}

/** `facts`: null for a cluster that uses ZooKeeper. */
export function migrationStatus(facts: MigrationFacts | null, target: Software): MigrationStatus {
  if (facts === null) {
    const unknown = { clusterId: null, nodes: [], next: null, warnings: [], rollbackRelease: null };
    const causes = { reasons: [ZOOKEEPER.message], blockers: [ZOOKEEPER], downtime: [] };
    return { ...unknown, ...causes, target, isComplete: false, isSafe: false, isHealthy: false };
  }
  const { snapshot, nodes } = facts;
  const pending = inReplacementOrder(nodes, target).find(({ software }) => software !== target);
  const next = pending?.software ? pending.id : null;
  const ofStep = findingsFor(facts, target, pending).filter(
    (finding) => finding.nodes.length === 0 || (next !== null && finding.nodes.includes(next)),
  );
  // A given file counts even if its node is not next.
  const ofFiles = facts.files.flatMap((file) =>
    target === "kafka" ? checkKafkaFile(file, facts).findings : odradekFileFindings(file, facts),
  );
  const isNew = ({ message, remedy }: Finding): boolean =>
    !ofStep.some((one) => one.message === message && one.remedy === remedy);
  const relevant = [...ofStep, ...ofFiles.filter(isNew)];
  const blockers = relevant.filter(isError);
  const reasons = new Set(blockers.map(({ message }) => message));
  // Missing permissions are already reported, as the blocker `hidden-topics`.
  const unknown = (snapshot.unknown ?? []).filter(({ cause }) => cause !== "permission");
  for (const { message } of next === null ? [] : canStop({ ...snapshot, unknown }, next).reasons) {
    reasons.add(message);
  }
  return {
    clusterId: snapshot.clusterId,
    target,
    nodes: nodes.map(withoutDetails),
    // Without a quorum, dedicated controllers are missing from the nodes.
    isComplete: pending === undefined && snapshot.quorum !== null,
    next,
    isSafe: reasons.size === 0,
    isHealthy: isHealthy(facts),
    reasons: [...reasons],
    blockers,
    downtime: downtimeFindings({ ...facts, nodes: nodes.filter(({ id }) => id === next) }),
    warnings: relevant.filter((finding) => !isError(finding)),
    rollbackRelease: oldestRelease(facts.features),
  };
}

/** `pending`: the first node that does not run the target; undefined if there is none. */
function findingsFor(
  facts: MigrationFacts,
  target: Software,
  pending: MigrationNode | undefined,
): Finding[] {
  if (pending === undefined) return healthFindings(facts);
  if (target === "kafka") {
    const unknown = pending.software === null ? unknownControllers(facts.nodes) : [];
    // The rollback rules report unreadable state as a blocker.
    const health = healthFindings(facts).filter(({ code }) => code !== "unreadable-state");
    return [...unknown, ...health, ...rollbackFindings(facts)];
  }
  const { blockers, warnings } = checkMigration(facts);
  // Downtime is a reason already, and the reminder to pass files would repeat at every step.
  const repeated = warnings.filter(
    ({ code, subject, nodes }) =>
      subject !== MIGRATION_SUBJECT ||
      (nodes.length > 0 && code !== "downtime" && code !== "not-checked"),
  );
  return [...blockers, ...repeated];
}

/**
 * Brokers move to Odradek before controllers, so that Kafka writes the metadata for as long as
 * possible; a rollback reverses that. The active controller is the last one, to save elections.
 */
function inReplacementOrder(nodes: readonly MigrationNode[], target: Software): MigrationNode[] {
  const rank = ({ roles, isActiveController }: MigrationNode): number => {
    if (roles.includes("controller")) return isActiveController ? 2 : 1;
    return target === "odradek" ? 0 : 3;
  };
  return nodes.toSorted((a, b) => rank(a) - rank(b) || a.id - b.id);
}

/** A release supports at least the levels with which it formats a new cluster. */
function oldestRelease(features: ReadonlyMap<string, number>): string | null {
  const oldest = metadataVersionNamed(OLDEST_RELEASE) ?? 0;
  const level = [...METADATA_VERSIONS.keys()].find((candidate) => {
    const supported = freshLevels(candidate).set(KRAFT_VERSION, 1);
    const isEnough = [...features].every(([name, one]) => one <= (supported.get(name) ?? 0));
    return candidate >= oldest && isEnough;
  });
  return level === undefined ? null : releaseOf(level);
}
