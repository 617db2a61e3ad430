// The result of one migration check.

/** Stable identifiers for scripts. docs/start/migrate.md explains each. */
export const SEVERITIES = {
  zookeeper: "blocker",
  "tiered-topic": "blocker",
  "metadata-version": "blocker",
  "unsupported-feature": "blocker",
  "old-kafka": "blocker",
  "stale-voters": "blocker",
  "rejected-config": "blocker",
  "wrong-directory": "blocker",
  "unknown-controller": "blocker",
  "unreadable-config": "blocker",
  balancing: "blocker",
  "node-down": "blocker",
  "offline-log-dir": "blocker",
  "under-replicated": "blocker",
  reassignment: "blocker",
  "voter-lag": "blocker",
  "no-quorum": "blocker",
  "hidden-topics": "blocker",
  downtime: "warning",
  "topic-config": "warning",
  "node-config": "warning",
  "changed-default": "warning",
  "internal-topic-growth": "warning",
  "future-replica": "warning",
  "kafka-release": "warning",
  "not-checked": "warning",
  "odradek-config": "warning",
} as const;

export type MigrationCode = keyof typeof SEVERITIES;

export interface MigrationFinding {
  readonly code: MigrationCode;
  /** The nodes whose replacement it concerns; empty: every node. */
  readonly nodes: readonly number[];
  readonly message: string;
  readonly remedy: string;
}

export function isBlocker({ code }: MigrationFinding): boolean {
  return SEVERITIES[code] === "blocker";
}

/** Combines findings that differ only in their nodes. */
export function mergedFindings(findings: readonly MigrationFinding[]): MigrationFinding[] {
  const groups = Map.groupBy(findings, ({ code, message }) => `${code} ${message}`);
  return [...groups.values()].map((same) => ({
    ...(same[0] as MigrationFinding),
    nodes: [...new Set(same.flatMap(({ nodes }) => nodes))],
  }));
}
