// Rules about partitions: who leads them, and how many have what was written.

import { COMMANDS, quoted } from "../../commands.ts";
import { firstOf } from "../../diagnosis/facts/changes.ts";
import type { ReportFacts, ToldPartition } from "../../diagnosis/facts/facts.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { counted, nodeNames, placeName, topicsOf } from "../../texts.ts";

const FILES = ["topics/partitions.jsonl"];

export const offline: Rule = (facts) => {
  const running = (facts.way?.nodes ?? [])
    .filter(({ node, visit }) => !node.isFenced && !visit.deadEnd)
    .map(({ node }) => node.id);
  // The controller would have elected a running broker, unless its replica is withheld or offline.
  const isWaiting = ({ replicas: [only = -1, ...others] }: ToldPartition): boolean =>
    others.length === 0 && running.includes(only);
  const all = facts.partitions.filter(({ leader }) => leader === undefined);
  const [waiting, others] = [all.filter(isWaiting), all.filter((one) => !isWaiting(one))];
  return [
    ...leaderless(others, facts, replicatedRemedy(others, running)),
    ...leaderless(waiting, facts, onlyReplicaRemedy(waiting)),
  ];
};

function onlyReplicaRemedy(without: readonly ToldPartition[]): string {
  const [{ topic = "", partition = 0 } = {}] = without;
  const nodes = nodeNames(
    [...new Set(without.flatMap(({ replicas }) => replicas))].sort((a, b) => a - b),
  );
  return (
    `the volume of the only replica is missing or has failed on ${nodes}: bring it back and ` +
    "restart the node; if it was replaced, continue without its records with " +
    quoted(COMMANDS.electUnclean({ topic, partition })) +
    (without.length > 1 ? ", and likewise for the others" : "")
  );
}

function replicatedRemedy(without: readonly ToldPartition[], running: readonly number[]): string {
  const candidates = new Set(without.flatMap(candidatesOf)).difference(new Set(running));
  const first =
    candidates.size === 0
      ? "start any stopped replicas, and search the brokers' logs for withheld or offline ones"
      : `start ${nodeNames([...candidates].sort((a, b) => a - b))}, which can become leader ` +
        "without losing records unless a replica is withheld";
  return `${first}; failing that, see ${quoted(COMMANDS.planElections())}`;
}

function leaderless(
  without: readonly ToldPartition[],
  { changes }: ReportFacts,
  remedy: string,
): FindingFields[] {
  if (without.length === 0) return [];
  return [
    {
      severity: "error",
      subject: "partitions",
      message:
        `${counted("partition", without.map(placeName))} without a leader: clients cannot ` +
        "produce or consume",
      sinceMs: firstOf(without.map(changedPlace), changes.leaderLost),
      remedy,
      topics: topicsOf(without),
      files: FILES,
    },
  ];
}

/** The metadata names a dead broker as the leader until it is fenced. */
export const unreachableLeaders: Rule = ({ partitions, way }) => {
  const down = (way?.nodes ?? []).filter(({ node, visit }) => visit.deadEnd && !node.isFenced);
  return down.flatMap(({ node: { id } }): FindingFields[] => {
    const led = partitions.filter(({ leader }) => leader === id);
    if (led.length === 0) return [];
    const message = `no reachable leader for ${counted("partition", led.map(placeName))}`;
    const remedy = `check node ${id}, which leads them`;
    return [
      {
        severity: "error",
        subject: "partitions",
        message,
        remedy,
        topics: topicsOf(led),
        files: FILES,
      },
    ];
  });
};

/** As `Changes` knows it. */
function changedPlace({ topicId, partition }: ToldPartition): string {
  return `${topicId} ${partition}`;
}

/** The replicas that have all committed records; otherwise all, since their logs are compared. */
function candidatesOf(one: ToldPartition): readonly number[] {
  const { inSyncReplicas, eligibleLeaderReplicas = [], replicas } = one;
  return [inSyncReplicas, eligibleLeaderReplicas].find((some) => some.length > 0) ?? replicas;
}

export const underMinIsr: Rule = (facts) => {
  const short = facts.partitions.filter((one) => isShort(one, facts));
  const byTopic = Map.groupBy(short, ({ topic }) => topic);
  const findings = topicsOf(short).map((topic): FindingFields => {
    const some = byTopic.get(topic) ?? [];
    const least = minIsr(topic, facts);
    const missing = new Set(some.flatMap(missingOf));
    return {
      severity: "error",
      subject: `topic ${topic}`,
      message:
        `writes with acks=all are rejected in ${counted("partition", some.map(placeName))}: ` +
        `fewer than min.insync.replicas (${least}) are in sync`,
      sinceMs: firstOf(some.map(changedPlace), facts.changes.inSync),
      remedy: `find out why ${nodeNames([...missing].sort((a, b) => a - b))} cannot replicate`,
      files: [...FILES, "config/topics.jsonl"],
    };
  });
  return [...findings, ...unreadMinIsr(facts)];
};

function unreadMinIsr({ partitions, topicSettings }: ReportFacts): FindingFields[] {
  const behind = partitions.filter((one) => one.leader !== undefined && missingOf(one).length > 0);
  const unread = new Set(behind.map(({ topic }) => topic)).difference(topicSettings);
  if (unread.size === 0) return [];
  const topics = counted("under-replicated topic", [...unread]);
  const message = `cannot read min.insync.replicas of ${topics}`;
  const remedy = "check that this user has DescribeConfigs on them";
  return [{ severity: "unknown", subject: "partitions", message, remedy }];
}

/** The replicas that a reassignment adds are expected to be out of sync. */
export const underReplicated: Rule = (facts) => {
  const adding = new Map(facts.moving.map((one) => [placeName(one), one.adding]));
  const lagging = (one: ToldPartition): number[] =>
    missingOf(one).filter((id) => !adding.get(placeName(one))?.includes(id));
  const behind = facts.partitions.filter(
    (one) => one.leader !== undefined && lagging(one).length > 0 && !isShort(one, facts),
  );
  if (behind.length === 0) return [];
  const missing = [...new Set(behind.flatMap(lagging))].sort((a, b) => a - b);
  return [
    {
      severity: "warning",
      subject: "partitions",
      message:
        `${nodeNames(missing)} fell out of the ISR of ` +
        counted("partition", behind.map(placeName)),
      sinceMs: firstOf(behind.map(changedPlace), facts.changes.inSync),
      remedy: "if it is running, it may be catching up: check again in a minute",
      topics: topicsOf(behind),
      files: FILES,
    },
  ];
};

/** Brokers cap `min.insync.replicas` at the replication factor. */
function isShort(one: ToldPartition, facts: ReportFacts): boolean {
  const required = Math.min(minIsr(one.topic, facts), one.replicas.length);
  return one.leader !== undefined && one.inSyncReplicas.length < required;
}

export function minIsr(topic: string, { topicSettings }: ReportFacts): number {
  const found = topicSettings.get(topic)?.find(({ name }) => name === "min.insync.replicas");
  return Number(found?.value ?? 1);
}

function missingOf({ replicas, inSyncReplicas }: ToldPartition): readonly number[] {
  return replicas.filter((id) => !inSyncReplicas.includes(id));
}
