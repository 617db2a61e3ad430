// Judges the state of tiered partitions, for `tiered status`, the console and the health rule.

import { keyOf, type TopicPartition } from "@odradek/base";
import type { DescribedLogDir, DescribedTiering } from "@odradek/client";
import { type Finding, finding } from "../health/finding.ts";
import { counted, placeName } from "../texts.ts";

export type TieringState =
  "ok" | "starting" | "paused" | "lagging" | "failing" | "halted" | "no-leader";

/** A partition as its leader reports it; in the state "no-leader", as another replica does. */
export interface TieredPartitionReport extends TopicPartition, DescribedTiering {
  readonly broker: number;
  readonly state: TieringState;
  readonly localBytes: number;
}

/** The threshold of the alert TieredUploadsLagging. */
const LAG_MINUTES_MAX = 15;

const PROBLEMS: Partial<Record<TieringState, Pick<Finding, "severity" | "message" | "remedy">>> = {
  "halted": {
    severity: "error",
    message: "uploads and deletions are halted",
    remedy: "see the leader's log, and docs/recover/tiered_storage.md",
  },
  "failing": {
    severity: "error",
    message: "tiered storage fails",
    remedy: "check the store and the rsm.config.* settings, and see docs/recover/tiered_storage.md",
  },
  "lagging": {
    severity: "warning",
    message: `uploads are over ${LAG_MINUTES_MAX} minutes behind`,
    remedy: "check the store's throughput and remote.log.manager.copy.max.bytes.per.second",
  },
  "no-leader": {
    severity: "unknown",
    message: "no leader reports the uploads",
    remedy: "restore the partition's leader",
  },
};

/** Takes the log directories by broker id. The result is sorted by topic and partition. */
export function tieredPartitions(
  brokers: Iterable<readonly [number | string, readonly Pick<DescribedLogDir, "replicas">[]]>,
): TieredPartitionReport[] {
  const reports = new Map<string, TieredPartitionReport>();
  for (const [id, directories] of brokers) {
    for (const replica of directories.flatMap(({ replicas }) => replicas)) {
      const { topic, partition, sizeBytes: localBytes, tiering } = replica;
      if (tiering === undefined || reports.get(keyOf(replica))?.isLeader) continue;
      const head = { topic, partition, broker: Number(id), state: stateOf(tiering) };
      reports.set(keyOf(replica), { ...head, localBytes, ...tiering });
    }
  }
  return [...reports.values()].sort(
    (a, b) => a.topic.localeCompare(b.topic, "en") || a.partition - b.partition,
  );
}

function stateOf(tiering: DescribedTiering): TieringState {
  if (!tiering.isLeader) return "no-leader";
  if (tiering.haltReason !== null) return "halted";
  if (tiering.storeError !== null) return "failing";
  if (tiering.lagMs > LAG_MINUTES_MAX * 60_000) return "lagging";
  if (!tiering.isConfirmed) return "starting";
  return tiering.isCopyDisabled ? "paused" : "ok";
}

/** One problem for each unhealthy state, with the cause of its first partition. */
export function tieringProblems(partitions: readonly TieredPartitionReport[]): Finding[] {
  return Object.entries(PROBLEMS).flatMap(([state, problem]) => {
    const affected = partitions.filter((one) => one.state === state);
    const [first] = affected;
    if (first === undefined) return [];
    const cause = first.haltReason ?? first.storeError;
    const detail = cause === null ? "" : `; broker ${first.broker} reports: ${cause}`;
    const names = counted("partition", affected.map(placeName));
    return finding("tiering", {
      ...problem,
      subject: "tiered storage",
      message: `${problem.message} for ${names}${detail}`,
      files: [...new Set(affected.map(({ broker }) => `topics/log-dirs-${broker}.json`))],
    });
  });
}
