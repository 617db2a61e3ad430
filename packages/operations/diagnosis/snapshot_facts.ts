// Takes facts from a snapshot, so that a tool which has one neither reads them twice nor judges two
// different moments.

import { BrokerRefused, type DescribedLogDir } from "@odradek/client";
import type { ClusterSnapshot, LogDirSnapshot } from "../snapshot/snapshot.ts";
import type { ReportStep } from "./collect/step.ts";
import type { ReportFacts, ToldQuorum } from "./facts/facts.ts";

/** Whether `snapshotFacts` replaces the result of the step. */
export function isInSnapshot({ section, name }: ReportStep): boolean {
  return section === "topics" || ["cluster/quorum", "config/topics"].includes(`${section}/${name}`);
}

export function snapshotFacts(snapshot: ClusterSnapshot) {
  const { partitions, brokers, unknown = [] } = snapshot;
  const minIsr = new Map<string, number>();
  for (const { topic, minInSyncReplicas } of partitions) {
    minIsr.set(topic, Math.max(minIsr.get(topic) ?? 0, minInSyncReplicas));
  }
  const setting = { name: "min.insync.replicas", source: "topic" };
  return {
    quorum: quorumFacts(snapshot),
    partitions: partitions.map(({ topic, partition, leader, replicas, isr }) => {
      return {
        topic,
        partition,
        replicas,
        inSyncReplicas: isr,
        ...(leader !== null && { leader }),
      };
    }),
    moving: partitions.filter(({ adding }) => adding.length > 0),
    topicSettings: new Map(
      Array.from(minIsr, ([topic, min]) => [topic, [{ ...setting, value: `${min}` }]]),
    ),
    logDirs: new Map(brokers.map(({ id, logDirs }) => [`${id}`, logDirs.map(logDirFacts)])),
    unknown: unknown.filter(({ cause }) => cause === "permission"),
  } satisfies Partial<ReportFacts>;
}

/** A snapshot has no fetch times, so a voter that is down counts as lagging. */
function quorumFacts({ quorum }: ClusterSnapshot): ToldQuorum {
  if (quorum === null) return { askedMs: 0, trouble: "none responds" };
  const { leaderId, nowMs } = quorum;
  const voters = quorum.voters.map(({ id, caughtUpAtMs }) => {
    return {
      id,
      endOffset: -1,
      fetchedAtMs: nowMs,
      ...(caughtUpAtMs !== null && { caughtUpAtMs }),
    };
  });
  return { askedMs: nowMs, leaderId, voters };
}

function logDirFacts(directory: LogDirSnapshot): DescribedLogDir {
  return {
    ...directory,
    refusal: directory.isOnline ? undefined : new BrokerRefused("KAFKA_STORAGE_ERROR"),
    totalBytes: directory.totalBytes ?? undefined,
    usableBytes: directory.usableBytes ?? undefined,
  };
}
