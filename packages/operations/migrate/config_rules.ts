// Whether Odradek starts with the configuration of each Kafka node, and behaves the same with it.

import { Fault } from "@odradek/base";
import { brokerDefinition, parseConfig } from "@odradek/metadata/configs/mod";
import { resolveConfig } from "@odradek/metadata/configs/resolve";
import { lostRestrictions } from "@odradek/metadata/configs/security/restrictions/check";
import { unknownOwnKeyProblem } from "@odradek/metadata/configs/unknown_keys";
import { KRAFT_VERSION } from "@odradek/metadata/features";
import { nodeNames } from "../texts.ts";
import { type ConfigReading, defaultOf, readConfiguration } from "./config_reading.ts";
import type { MigrationFacts, NodeFile } from "./facts.ts";
import type { Finding } from "../health/finding.ts";
import { migrationFinding } from "./codes.ts";
import type { InspectedNode, NodeDetails } from "./nodes.ts";

interface NodeReading extends ConfigReading {
  /** Undefined for a file without a valid node.id. */
  readonly id: number | undefined;
  /** Undefined for the configuration of the running node. */
  readonly path: string | undefined;
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

const VOTERS = "controller.quorum.voters";
export const REPLICATION_FACTOR_KEYS: ReadonlyMap<string, string> = new Map([
  ["__consumer_offsets", "offsets.topic.replication.factor"],
  ["__transaction_state", "transaction.state.log.replication.factor"],
  ["__share_group_state", "share.coordinator.state.topic.replication.factor"],
]);

/** A file replaces the static configuration of its running node, since Odradek will read it. */
export function configFindings(facts: MigrationFacts): Finding[] {
  const files = facts.files.map(readNodeFile);
  const kafkaNodes = facts.nodes.filter(({ software }) => software === "kafka");
  const readings = [
    ...files,
    ...kafkaNodes.filter(({ id }) => !files.some((file) => file.id === id)).map(readRunning),
  ];
  return [
    ...readings.flatMap((reading) => readingFindings(reading, facts)),
    ...facts.files.flatMap((file, i) => directoryFindings(file, files[i]?.id, facts)),
    ...kafkaNodes.flatMap(({ id, details }) => dynamicFindings(id, details)),
    ...growthFindings(readings, facts),
    ...uncheckedFindings(readings, facts),
  ];
}

/** The findings of one file with which Odradek will start. */
export function odradekFileFindings(file: NodeFile, facts: MigrationFacts): Finding[] {
  const reading = readNodeFile(file);
  if (reading.id !== undefined && !facts.nodes.some(({ id }) => id === reading.id)) {
    const message = `Cannot check ${file.path}: there is no node ${reading.id}`;
    const remedy = "Check the file and --bootstrap-server";
    return [migrationFinding("rejected-config", { message, remedy })];
  }
  return [
    ...readingFindings(reading, facts),
    ...directoryFindings(file, reading.id, facts),
    ...uncheckedFindings([reading], facts),
  ];
}

function readNodeFile(file: NodeFile): NodeReading {
  const { path } = file;
  if ("problem" in file) {
    return { settings: new Map(), errors: [file.problem], warnings: [], id: undefined, path };
  }
  const { sources, tls } = file;
  const reading = readConfiguration(sources, true);
  return {
    ...reading,
    errors: [...reading.errors, ...(tls?.errors ?? [])],
    warnings: [...reading.warnings, ...(tls?.warnings ?? [])],
    environment: sources.environment,
    id: nodeIdIn(reading.settings),
    path,
  };
}

export function nodeIdIn(settings: ReadonlyMap<string, string>): number | undefined {
  const text = (settings.get("node.id") ?? settings.get("broker.id"))?.trim() ?? "";
  return /^\d+$/.test(text) ? Number(text) : undefined;
}

function readRunning({ id, details }: InspectedNode): NodeReading {
  // A TLS listener needs its key to be set. The placeholder is also valid for super.users.
  const secrets = (details?.hiddenKeys ?? [])
    .filter((name) => brokerDefinition(name)?.sensitive === true)
    .map((name) => [name, "User:hidden"] as const);
  const overrides = [...(details?.staticConfigs ?? []), ...secrets]
    // Kafka has resolved all references, and hides the classes of their providers.
    .filter(([name]) => !name.startsWith("config.providers"))
    .map(([name, value]) => `${name}=${value}`);
  const sources = { properties: "", environment: {}, overrides, overridesName: "static config" };
  return { ...readConfiguration(sources, false), id, path: undefined };
}

function readingFindings(reading: NodeReading, facts: MigrationFacts): Finding[] {
  const { id, path, settings, warnings, environment = {} } = reading;
  const node = facts.nodes.find((one) => one.id === id);
  const nodes = id === undefined ? [] : [id];
  const lost =
    reading.node && lostRestrictions(reading.node, environment, node?.details?.dynamicConfigs);
  const errors = [...reading.errors, ...(lost ?? [])];
  const remedy =
    path === undefined
      ? "Restart Kafka with the change, or pass the changed server.properties to this command"
      : `Change ${path}`;
  const isStale = (facts.features.get(KRAFT_VERSION) ?? 0) > 0 && !!settings.get(VOTERS)?.trim();
  const others = [...warnings, ...tokenWarnings(reading)].filter(
    (message) => !isStale || !message.startsWith(VOTERS),
  );
  const findings: Finding[] = [
    ...errors.map((message) => migrationFinding("rejected-config", { nodes, message, remedy })),
    ...others.map((message) =>
      migrationFinding("node-config", {
        nodes,
        message,
        remedy: "Check that you do not depend on this",
      }),
    ),
  ];
  if (isStale) {
    findings.push(
      migrationFinding("stale-voters", {
        nodes,
        message: `${VOTERS} is set, but the voters are dynamic (${KRAFT_VERSION}=1)`,
        remedy: "Replace the key with controller.quorum.bootstrap.servers",
      }),
    );
  }
  if (node?.software !== "kafka" || node.details === undefined) return findings;
  const changes = changedDefaults(node.details, settings);
  if (changes.length === 0) return findings;
  const message = `Odradek has other defaults: ${changes.join(", ")}`;
  const keep = "To keep Kafka's values, set them in server.properties";
  return [...findings, migrationFinding("changed-default", { nodes, message, remedy: keep })];
}

function tokenWarnings({ node }: NodeReading): string[] {
  const key = "allow.everyone.if.no.acl.found";
  if (!node?.config.value(key) || !node.config.value("delegation.token.secret.key")) return [];
  return [`Despite ${key}, creating or describing another user's delegation tokens needs an ACL`];
}

/** Unlike Kafka, Odradek formats a missing directory, and would start without the node's data. */
export function directoryFindings(
  file: NodeFile,
  id: number | undefined,
  { nodes, snapshot }: MigrationFacts,
): Finding[] {
  if ("problem" in file || id === undefined || !nodes.some((node) => node.id === id)) return [];
  const expected = `node ${id} of cluster ${snapshot.clusterId}`;
  return (file.directories ?? []).flatMap(({ path, meta }): Finding[] => {
    const owner =
      typeof meta === "string"
        ? undefined
        : `node ${meta.get("node.id")} of cluster ${meta.get("cluster.id")}`;
    if (owner === expected) return [];
    const found = owner === undefined ? `is not formatted (${meta})` : `belongs to ${owner}`;
    const message = `Directory ${path} should hold the data of ${expected}, but ${found}`;
    const remedy = `Check ${file.path}, and run the command on that node, as Kafka's user`;
    return [migrationFinding("wrong-directory", { nodes: [id], message, remedy })];
  });
}

/** Keys whose default never applies to a node that passes the other checks. */
const UNUSED_DEFAULTS = new Set([
  "sasl.enabled.mechanisms",
  "listeners",
  "log.dir",
  "follower.fetch.last.tiered.offset.enable",
]);

function changedDefaults(
  { defaultConfigs, dynamicConfigs }: NodeDetails,
  settings: ReadonlyMap<string, string>,
): string[] {
  return [...defaultConfigs].sort().flatMap(([name, kafka]) => {
    const [definition, own] = [brokerDefinition(name), defaultOf(name)];
    if (definition?.hasEffect !== true || own === null || UNUSED_DEFAULTS.has(name)) return [];
    if (settings.has(name) || dynamicConfigs.has(name)) return [];
    const parsed = parseConfig(definition, kafka);
    return parsed.ok && parsed.text === own ? [] : [`${name}=${own} (Kafka: ${kafka})`];
  });
}

function dynamicFindings(id: number, details: NodeDetails | undefined): Finding[] {
  return [...(details?.dynamicConfigs ?? [])].flatMap(([name, text]): Finding[] => {
    // A node ignores a stored key that it does not know.
    if (unknownOwnKeyProblem(name) !== undefined) return [];
    try {
      resolveConfig([[{ name, text, origin: "dynamic config" }]]);
      return [];
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const remedy = "Change or delete it with `odradek configs alter`";
      return [migrationFinding("rejected-config", { nodes: [id], message: error.message, remedy })];
    }
  });
}

function growthFindings(readings: readonly NodeReading[], facts: MigrationFacts): Finding[] {
  const brokers = facts.nodes.filter(({ roles }) => roles.includes("broker")).map(({ id }) => id);
  return [...REPLICATION_FACTOR_KEYS].flatMap(([topic, key]): Finding[] => {
    const target = Math.min(Number(defaultOf(key)), brokers.length);
    const small = facts.snapshot.partitions.find(
      (partition) => partition.topic === topic && partition.replicas.length < target,
    );
    const nodes = brokers.filter((id) =>
      readings.some((reading) => reading.id === id && !reading.settings.has(key)),
    );
    if (small === undefined || nodes.length === 0) return [];
    const factor = small.replicas.length;
    const growth = `${topic} will grow from ${factor} to ${target} replicas`;
    const message = `${growth} once all brokers run Odradek`;
    const remedy = `To prevent that, set ${key}=${factor}`;
    return [migrationFinding("internal-topic-growth", { nodes, message, remedy })];
  });
}

function uncheckedFindings(readings: readonly NodeReading[], { nodes }: MigrationFacts): Finding[] {
  const finding = (ids: number[], message: string, remedy: string): Finding[] =>
    ids.length === 0 ? [] : [migrationFinding("not-checked", { nodes: ids, message, remedy })];
  const withoutFile = readings.filter(({ path }) => path === undefined);
  const strangers = readings.flatMap(({ id, path }) => {
    if (id === undefined || nodes.some((node) => node.id === id)) return [];
    const message = `${path} is for ${nodeNames([id])}, which is not in this cluster`;
    return finding([id], message, "Check the file and --bootstrap-server");
  });
  return [
    ...finding(
      withoutFile.flatMap(({ id }) => id ?? []),
      "Kafka does not reveal JVM options, JAAS entries, certificates, config providers or " +
        "unknown keys' values",
      "Run this command on each node, with its KAFKA_OPTS and its server.properties as an argument",
    ),
    ...strangers,
  ];
}
