// Finds the nodes whose loss would stop the cluster or lose data, even if all others are healthy.

import { REDUNDANT_REPLICAS } from "@odradek/metadata/redundancy";
import { COMMANDS, quoted } from "../../commands.ts";
import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import { counted, nodeNames, placeName, topicsOf } from "../../texts.ts";
import { majorityOf, type PermanentCost, permanentCost } from "../can_stop.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { minIsr } from "./partitions.ts";

const GUIDE = "docs/deploy/grow.md";
/** A remedy names at most this many topics, and otherwise selects all if that is safe. */
const NAMED_TOPICS_MAX = 10;

interface ExposedPartition {
  readonly topic: string;
  readonly replicas: readonly number[];
  readonly cost: PermanentCost | undefined;
}

/** A cluster of one broker and one controller has no redundancy by design, so it has no finding. */
export const singlePointsOfFailure: Rule = (facts) => {
  const { way, quorum } = facts;
  const brokerCount = way?.nodes.length ?? 0;
  if (brokerCount < 2 && (quorum?.voters?.length ?? 0) < 2) return [];
  return [...quorumFindings(facts), ...partitionFindings(facts, brokerCount)];
};

function quorumFindings({ quorum }: ReportFacts): FindingFields[] {
  const voters = (quorum?.voters ?? []).map(({ id }) => id).sort((a, b) => a - b);
  if (voters.length === 0 || voters.length - 1 >= majorityOf(voters.length)) return [];
  const count = voters.length === 1 ? "it is the only voter" : "there are only two voters";
  return [
    {
      severity: "warning",
      subject: "controllers",
      message: `the loss of ${anyOf(voters)} would stop the cluster: ${count}`,
      remedy:
        "run three controllers, and on each that is not a voter: odradek quorum add-controller " +
        `--command-config server.properties. See ${GUIDE}`,
      files: ["cluster/quorum.json"],
    },
  ];
}

function partitionFindings(facts: ReportFacts, brokerCount: number): FindingFields[] {
  const adding = new Map(facts.moving.map((one) => [placeName(one), one.adding]));
  const partitions = facts.partitions.map((one): ExposedPartition => {
    const replicas = one.replicas.filter((id) => !adding.get(placeName(one))?.includes(id));
    const cost = permanentCost(replicas.length, minIsr(one.topic, facts));
    return { topic: one.topic, replicas, cost };
  });
  const byCost = Map.groupBy(partitions, ({ cost }) => cost);
  return (["onlyReplica", "allRequired"] as const).flatMap((cost): FindingFields[] => {
    const exposed = byCost.get(cost) ?? [];
    if (exposed.length === 0) return [];
    const topics = counted("topic", topicsOf(exposed));
    const effect =
      cost === "onlyReplica"
        ? `lose records of ${topics}: the replication factor is 1`
        : `stop writes to ${topics}: min.insync.replicas requires all replicas`;
    const nodes = [...new Set(exposed.flatMap(({ replicas }) => replicas))].sort((a, b) => a - b);
    return [
      {
        severity: "warning",
        subject: "partitions",
        message: `the loss of ${anyOf(nodes)} would ${effect}`,
        remedy: remedyOf(exposed, partitions, brokerCount),
        topics: topicsOf(exposed),
        files: ["topics/partitions.jsonl", "config/topics.jsonl"],
      },
    ];
  });
}

function remedyOf(
  exposed: readonly ExposedPartition[],
  all: readonly ExposedPartition[],
  brokerCount: number,
): string {
  const most = exposed.reduce((max, { replicas }) => Math.max(max, replicas.length), 0);
  if (most >= REDUNDANT_REPLICAS) {
    const [topic = ""] = topicsOf(exposed.filter(({ replicas }) => replicas.length === most));
    const command = quoted(COMMANDS.setTopicConfig(topic, "min.insync.replicas", most - 1));
    return `add replicas, or lower the minimum of each topic: ${command}`;
  }
  const factor = Math.min(REDUNDANT_REPLICAS, brokerCount);
  const canGrow = factor > most;
  const target = canGrow ? factor : REDUNDANT_REPLICAS;
  const topics = topicsOf(exposed);
  // The pattern for all topics would take replicas from those that have more.
  const isAll =
    topics.length > NAMED_TOPICS_MAX && all.every(({ replicas }) => replicas.length <= target);
  const pattern = isAll ? ".*" : topics.map((name) => name.replaceAll(".", "\\.")).join("|");
  const command = quoted(COMMANDS.setReplicationFactor(pattern, target));
  return canGrow ? command : `run three brokers, as in ${GUIDE}, and then: ${command}`;
}

function anyOf(ids: readonly number[]): string {
  return ids.length === 1 ? nodeNames(ids) : `one of ${nodeNames(ids)}`;
}
