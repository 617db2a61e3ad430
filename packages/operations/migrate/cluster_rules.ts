// Whether Odradek can serve a cluster's features and topics, and work with its Kafka nodes.

import { ignoredTopicConfigs, isTieredConfig, unsupportedFeatures } from "@odradek/metadata";
import {
  METADATA_VERSION,
  metadataVersionName,
  metadataVersionNamed,
} from "@odradek/metadata/features";
import { missingNodeApis } from "@odradek/protocol/node_apis";
import { canStop } from "../health/can_stop.ts";
import { counted, nodeNames } from "../texts.ts";
import { type MigrationFacts, ownTieredTopics } from "./facts.ts";
import type { Finding } from "../health/finding.ts";
import { migrationFinding } from "./codes.ts";
import type { InspectedNode } from "./nodes.ts";

/** The oldest Kafka that may share a cluster with Odradek. */
export const OLDEST_RELEASE = "3.9";
/** Below this level controllers do not register, so a migration cannot find or check them. */
const OLDEST_METADATA_VERSION = "3.7-IV0";

export const ZOOKEEPER: Finding = migrationFinding("zookeeper", {
  message: "The cluster uses ZooKeeper, or has not finished its migration to KRaft",
  remedy: "Migrate it to KRaft on Kafka 3.9, or copy its topics with `odradek mirror`",
});

export function clusterFindings(facts: MigrationFacts): Finding[] {
  const usesZooKeeper = facts.nodes.some(
    ({ details }) =>
      details?.staticConfigs.get("zookeeper.metadata.migration.enable")?.toLowerCase() === "true",
  );
  return [
    ...(usesZooKeeper ? [ZOOKEEPER] : []),
    ...unknownControllers(facts.nodes),
    ...featureFindings(facts.features),
    ...facts.nodes.flatMap(releaseFindings),
    ...topicFindings(facts),
  ];
}

/** Nodes that cannot restart without an outage, even while the cluster is healthy. */
export function downtimeFindings({ snapshot, nodes }: MigrationFacts): Finding[] {
  return nodes.flatMap(({ id }) =>
    canStop(snapshot, id)
      .reasons.filter(({ isPermanent }) => isPermanent)
      .flatMap(({ kind, message }) =>
        kind === "unknown" || kind === "authentication"
          ? []
          : migrationFinding("downtime", {
              nodes: [id],
              message,
              remedy: `${DOWNTIME_REMEDIES[kind]}, or accept an outage while the node restarts`,
            }),
      ),
  );
}

const DOWNTIME_REMEDIES = {
  quorum: "Run at least three controllers",
  leader: "Raise the replication factor",
  "min.insync.replicas": "Raise the replication factor or lower min.insync.replicas",
} as const;

/** Late in a migration from ZooKeeper, only the controllers show that it is unfinished. */
export function unknownControllers(nodes: readonly InspectedNode[]): Finding[] {
  const ids = nodes
    .filter(({ roles, software }) => !roles.includes("broker") && software === null)
    .map(({ id }) => id);
  if (ids.length === 0) return [];
  const names = nodeNames(ids);
  const message = `A dedicated controller is down, or needs --bootstrap-controller: ${names}`;
  const remedy = "Start it, and pass the option: its release and configuration must be checked";
  return [migrationFinding("unknown-controller", { message, remedy })];
}

function featureFindings(features: ReadonlyMap<string, number>): Finding[] {
  const level = features.get(METADATA_VERSION) ?? 0;
  const isOld = level < (metadataVersionNamed(OLDEST_METADATA_VERSION) ?? 0);
  const others = new Map([...features].filter(([name]) => !isOld || name !== METADATA_VERSION));
  const findings = unsupportedFeatures(others).map(
    (feature): Finding =>
      migrationFinding("unsupported-feature", {
        message: `Odradek does not support a finalized feature level: ${feature}`,
        remedy: "Lower it with `odradek features downgrade`, or use a newer Odradek",
      }),
  );
  if (!isOld) return findings;
  const name = metadataVersionName(level) ?? level;
  const message = `${METADATA_VERSION} is ${name}, below ${OLDEST_METADATA_VERSION}`;
  const remedy = `Raise it on Kafka: \`odradek features upgrade --metadata ${OLDEST_RELEASE}\``;
  return [...findings, migrationFinding("metadata-version", { message, remedy })];
}

function releaseFindings(node: InspectedNode): Finding[] {
  const { id, software, kafkaRelease, details } = node;
  if (software !== "kafka" || details === undefined) return [];
  const missing = missingNodeApis(details.listener, details.versions);
  const levelOf = (release: string): number => metadataVersionNamed(release) ?? 0;
  const isOld = kafkaRelease !== null && levelOf(kafkaRelease) < levelOf(OLDEST_RELEASE);
  if (isOld || missing.length > 0) {
    const lack = missing.length === 0 ? "" : `, which lacks ${missing.join(", ")}`;
    const message = `Node ${id} runs Kafka ${kafkaRelease ?? "of an unknown release"}${lack}`;
    const remedy = `Upgrade all nodes to Kafka ${OLDEST_RELEASE} or later`;
    return [migrationFinding("old-kafka", { message, remedy })];
  }
  if (kafkaRelease === null) {
    const message = "This Kafka release is newer than any that Odradek was tested with";
    const remedy = "Rehearse the migration on a test cluster, or use a newer Odradek";
    return [migrationFinding("kafka-release", { nodes: [id], message, remedy })];
  }
  if (!kafkaRelease.startsWith("3.") || !node.roles.includes("broker")) return [];
  const message = "Like Kafka 4, Odradek rejects the old request versions that Kafka 3 accepts";
  const remedy = "Upgrade clients older than Kafka 2.1; DeprecatedRequestsPerSec shows them";
  return [migrationFinding("kafka-release", { nodes: [id], message, remedy })];
}

function topicFindings(facts: MigrationFacts): Finding[] {
  const own = ownTieredTopics(facts);
  const topics = [...facts.topicConfigs].filter(([name]) => !own.has(name));
  const tiered = topics.filter(([, configs]) => isTieredConfig(configs)).map(([name]) => name);
  const ignored = topics
    .filter(([, configs]) => !isTieredConfig(configs))
    .flatMap(([topic, configs]) => ignoredTopicConfigs(configs).map((one) => ({ topic, ...one })));
  const findings = [...Map.groupBy(ignored, ({ name }) => name)].map(([name, same]): Finding => {
    const names = same.map(({ topic }) => topic);
    return migrationFinding("topic-config", {
      message: `Odradek ignores ${name} of ${counted("topic", names)}: ${same[0]?.problem}`,
      remedy: `Change it, or remove it with \`odradek configs alter --delete-config ${name}\``,
    });
  });
  if (tiered.length === 0) return findings;
  const message = `Odradek cannot read Kafka's segments of ${counted("tiered topic", tiered)}`;
  const remedy = "Copy them with `odradek mirror`, or disable tiering and lose the remote data";
  return [migrationFinding("tiered-topic", { message, remedy }), ...findings];
}
