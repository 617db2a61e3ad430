// Rules about partitions: who leads them, and how many have what was written.

import { firstOf } from "./facts/changes.ts";
import type { ReportFacts, ToldPartition } from "./facts/facts.ts";
import type { ReportFinding, Rule } from "./finding.ts";
import { counted, nodeNames, placeName } from "../texts.ts";

const FILES = ["topics/partitions.jsonl"];

export const offline: Rule = ({ partitions, changes }) => {
  const without = partitions.filter(({ leader }) => leader === undefined);
  if (without.length === 0) return [];
  const candidates = new Set(without.flatMap(candidatesOf));
  const nodes = nodeNames([...candidates].sort((a, b) => a - b));
  return [
    {
      severity: "error",
      subject: "partitions",
      fault:
        `${counted("partition", without.map(placeName))} without a leader: clients cannot ` +
        "produce or consume",
      sinceMs: firstOf(without.map(changedPlace), changes.leaderLost),
      remedy: `start ${nodes}, which can become leader without losing records`,
      files: FILES,
    },
  ];
};

/** As `Changes` knows it. */
function changedPlace({ topicId, partition }: ToldPartition): string {
  return `${topicId} ${partition}`;
}

/** Who has all that was committed. */
function candidatesOf(one: ToldPartition): readonly number[] {
  const { inSyncReplicas, eligibleLeaderReplicas = [], lastKnownEligible = [], replicas } = one;
  const known = [inSyncReplicas, eligibleLeaderReplicas, lastKnownEligible];
  return known.find((some) => some.length > 0) ?? replicas;
}

export const underMinIsr: Rule = (facts) => {
  const short = facts.partitions.filter((one) => isShort(one, facts));
  return [...Map.groupBy(short, ({ topic }) => topic)].map(([topic, some]): ReportFinding => {
    const least = minIsr(topic, facts);
    const missing = new Set(some.flatMap(missingOf));
    return {
      severity: "error",
      subject: `topic ${topic}`,
      fault:
        `writes with acks=all are rejected in ${counted("partition", some.map(placeName))}: ` +
        `fewer than min.insync.replicas (${least}) are in sync`,
      sinceMs: firstOf(some.map(changedPlace), facts.changes.inSync),
      remedy: `find out why ${nodeNames([...missing].sort((a, b) => a - b))} cannot replicate`,
      files: [...FILES, "config/topics.jsonl"],
    };
  });
};

/** Partitions that are being moved have more replicas for a while. */
export const underReplicated: Rule = (facts) => {
  const moving = new Set(facts.moving.map(placeName));
  const behind = facts.partitions.filter(
    (one) =>
      one.leader !== undefined &&
      missingOf(one).length > 0 &&
      !isShort(one, facts) &&
      !moving.has(placeName(one)),
  );
  if (behind.length === 0) return [];
  const missing = [...new Set(behind.flatMap(missingOf))].sort((a, b) => a - b);
  return [
    {
      severity: "warning",
      subject: "partitions",
      fault:
        `${nodeNames(missing)} fell out of the ISR of ` +
        counted("partition", behind.map(placeName)),
      sinceMs: firstOf(behind.map(changedPlace), facts.changes.inSync),
      remedy:
        "if it is running, it may be catching up: collect another report in a minute and compare",
      files: FILES,
    },
  ];
};

/** Brokers cap `min.insync.replicas` at the replication factor. */
function isShort(one: ToldPartition, facts: ReportFacts): boolean {
  const required = Math.min(minIsr(one.topic, facts), one.replicas.length);
  return one.leader !== undefined && one.inSyncReplicas.length < required;
}

function minIsr(topic: string, { topicSettings }: ReportFacts): number {
  const found = topicSettings.get(topic)?.find(({ name }) => name === "min.insync.replicas");
  return Number(found?.value ?? 1);
}

function missingOf({ replicas, inSyncReplicas }: ToldPartition): readonly number[] {
  return replicas.filter((id) => !inSyncReplicas.includes(id));
}
