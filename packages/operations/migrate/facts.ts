// Reads everything that the migration's checks need. No request changes the cluster.

import type { Acl, Cluster, ConfigResource } from "@odradek/client";
import { BrokerRefused } from "@odradek/client/refused";
import { CONFIG_SOURCES, type NodeConfigSources } from "@odradek/metadata/configs/mod";
import type { ListedState } from "@odradek/metadata/extensions/listing";
import { METADATA_VERSION } from "@odradek/metadata/features";
import { withoutListener } from "@odradek/metadata/configs/catalogue";
import { GROUPS_CLAIM_KEY } from "@odradek/metadata/configs/security/oauth";
import { readAcls } from "../assessment/access_changes.ts";
import { isOfGroup } from "../assessment/ineffective_acls.ts";
import { ifAvailable } from "../assessment/reads.ts";
import type { ReportFacts } from "../diagnosis/facts/facts.ts";
import { collectFacts } from "../diagnosis/live.ts";
import { isInSnapshot } from "../diagnosis/snapshot_facts.ts";
import { listExtensionState } from "../snapshot/extension_state.ts";
import { readSnapshot } from "../snapshot/read.ts";
import type { ClusterSnapshot } from "../snapshot/snapshot.ts";
import {
  type ClusterConnections,
  effectiveConfigs,
  type InspectedNode,
  inspectNodes,
} from "./nodes.ts";
import { tieredPartitions } from "../tiered/problems.ts";

/** A node's server.properties, or the reason why its references cannot be resolved. */
export type NodeFile =
  | {
      readonly path: string;
      readonly sources: NodeConfigSources;
      /** The log and metadata directories that the file names, as found on this machine. */
      readonly directories?: readonly NodeDirectory[];
      /** The result of opening its keystores and truststores on this machine. */
      readonly tls?: TlsFindings | undefined;
    }
  | { readonly path: string; readonly problem: string };

export interface TlsFindings {
  /** Each prevents the start. */
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

export interface NodeDirectory {
  readonly path: string;
  /** The contents of its meta.properties, or the reason why that cannot be read. */
  readonly meta: ReadonlyMap<string, string> | string;
}

/** By resource name: the configs that are set on the resource itself. */
export type ResourceConfigs = ReadonlyMap<string, ReadonlyMap<string, string>>;

export interface MigrationFacts {
  readonly snapshot: ClusterSnapshot;
  /** What the health rules need besides the snapshot. */
  readonly health: ReportFacts;
  /** The finalized feature levels. */
  readonly features: ReadonlyMap<string, number>;
  readonly nodes: readonly InspectedNode[];
  readonly topicConfigs: ResourceConfigs;
  /** Empty unless all brokers run Odradek. */
  readonly groupConfigs: ResourceConfigs;
  /** Undefined if no broker has listed it. */
  readonly extensionState: readonly ListedState[] | undefined;
  readonly files: readonly NodeFile[];
  /** The ACLs of `Group:` principals, if a node reads groups from tokens. */
  readonly groupAcls?: readonly Pick<Acl, "principal">[] | undefined;
}

const RESOURCES_PER_REQUEST = 500;

/** Returns null for a cluster that uses ZooKeeper. */
export async function readMigrationFacts(
  connections: ClusterConnections,
  files: readonly NodeFile[],
): Promise<MigrationFacts | null> {
  const { brokers } = connections;
  const { finalizedFeatures: features } = await brokers.admin.apiVersions();
  if (!features.has(METADATA_VERSION)) return null;
  const topics = (await brokers.admin.listTopics()).map(({ name }) => name);
  const topicConfigs = await readConfigs(brokers, "topic", topics);
  // This comes first: without a quorum, reading the snapshot blocks a connection.
  const health = await collectFacts(brokers, { skips: isInSnapshot });
  const snapshot = await readSnapshot(brokers);
  const nodes = await inspectNodes(connections, snapshot);
  const ownBrokers = nodes
    .filter(({ roles, software }) => roles.includes("broker") && software === "odradek")
    .map(({ id }) => id);
  const listed = await ifAvailable(brokers, listExtensionState(brokers, ownBrokers, "all"));
  // Kafka has no listing, and its brokers cannot register while there is state that blocks them.
  const hasKafka = nodes.some((one) => one.roles.includes("broker") && one.software === "kafka");
  const extensionState = listed ?? (ownBrokers.length === 0 && hasKafka ? [] : undefined);
  // Kafka before 4.1 cannot list the groups that have configs.
  const isAllOdradek = nodes.every(
    ({ roles, software }) => !roles.includes("broker") || software === "odradek",
  );
  const groups = isAllOdradek ? await brokers.admin.listConfigResources(["group"]) : [];
  const names = groups.map(({ name }) => name);
  const groupConfigs = await readConfigs(brokers, "group", names);
  const usesGroups = nodesThatSet(nodes, GROUPS_CLAIM_KEY).length > 0;
  const groupAcls = usesGroups ? (await readAcls(brokers))?.filter(isOfGroup) : undefined;
  const stored = { topicConfigs, groupConfigs, extensionState, groupAcls };
  return { snapshot, health, features, nodes, files, ...stored };
}

/** The ids of the Odradek nodes that set a key, for all listeners or for one. */
export function nodesThatSet(nodes: readonly InspectedNode[], key: string): number[] {
  const isSet = ([name, value]: [string, string]): boolean =>
    withoutListener(name) === key && value.trim() !== "";
  return nodes
    .filter(
      (node) => node.software === "odradek" && [...effectiveConfigs(node.details)].some(isSet),
    )
    .map(({ id }) => id);
}

async function readConfigs(
  { admin }: Cluster,
  type: "topic" | "group",
  names: readonly string[],
): Promise<ResourceConfigs> {
  const configs = new Map<string, Map<string, string>>();
  for (let at = 0; at < names.length; at += RESOURCES_PER_REQUEST) {
    const resources = names
      .slice(at, at + RESOURCES_PER_REQUEST)
      .map((name): ConfigResource => ({ type, name }));
    for (const [{ name }, outcome] of await admin.describeConfigs(resources)) {
      if (outcome instanceof BrokerRefused) {
        // The topic was deleted meanwhile.
        if (outcome.error === "UNKNOWN_TOPIC_OR_PARTITION") continue;
        // The snapshot reports this, as the blocker `hidden-topics`.
        if (outcome.error === "TOPIC_AUTHORIZATION_FAILED") continue;
        throw outcome;
      }
      const own = outcome.filter(({ source }) => source === CONFIG_SOURCES[type]);
      configs.set(name, new Map(own.map((entry) => [entry.name, entry.value ?? ""])));
    }
  }
  return configs;
}

/** The topics that Odradek has tiered. Their configs look the same as if Kafka had. */
export function ownTieredTopics({ snapshot }: MigrationFacts): Set<string> {
  const partitions = tieredPartitions(snapshot.brokers.map(({ id, logDirs }) => [id, logDirs]));
  return new Set(partitions.map(({ topic }) => topic));
}
