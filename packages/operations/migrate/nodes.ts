// Finds out what each node of a cluster runs, and with which configuration.

import { Fault } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { RESOURCE_TYPES } from "@odradek/client/admin/configs";
import { throwIfRefused } from "@odradek/client/refused";
import { CONFIG_SOURCES } from "@odradek/metadata/configs/mod";
import { METADATA_VERSION, metadataVersionName } from "@odradek/metadata/features";
import type { NodeVersions } from "@odradek/network/outgoing/node_versions";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import type { NodeRole } from "@odradek/protocol/node_apis";
import { ifResponding } from "../snapshot/responding.ts";
import { brokerOf, type ClusterSnapshot, voterOf } from "../snapshot/snapshot.ts";
import { isOdradekConfig } from "../snapshot/software.ts";

export type Software = "kafka" | "odradek";

export interface MigrationNode {
  readonly id: number;
  readonly roles: readonly NodeRole[];
  readonly isActiveController: boolean;
  /** Null if the node is down, or is a dedicated controller that was not queried. */
  readonly software: Software | null;
  /** Such as "4.1"; null for Odradek, and for a Kafka newer than any that Odradek knows. */
  readonly kafkaRelease: string | null;
}

export interface InspectedNode extends MigrationNode {
  /** Absent if `software` is null. */
  readonly details?: NodeDetails;
}

export interface NodeDetails {
  /** The listener that reported `versions`. */
  readonly listener: NodeRole;
  readonly versions: NodeVersions["versions"];
  /** The configuration by source, without sensitive values. */
  readonly staticConfigs: ReadonlyMap<string, string>;
  readonly dynamicConfigs: ReadonlyMap<string, string>;
  readonly defaultConfigs: ReadonlyMap<string, string>;
  /** The static keys whose values the node hides: secrets, and keys that it does not know. */
  readonly hiddenKeys: readonly string[];
}

export interface ClusterConnections {
  readonly brokers: Cluster;
  /** A connection to the controller listener; without it dedicated controllers stay unknown. */
  readonly controllers?: Cluster | undefined;
}

/** All brokers and controllers, by id. Requires DescribeConfigs on the cluster. */
export async function inspectNodes(
  { brokers, controllers }: ClusterConnections,
  snapshot: ClusterSnapshot,
): Promise<InspectedNode[]> {
  const { quorum } = snapshot;
  // Kafka 3 does not list fenced brokers, but their replicas remain.
  const brokerIds = new Set(snapshot.brokers.map(({ id }) => id));
  for (const { replicas } of snapshot.partitions) for (const id of replicas) brokerIds.add(id);
  const registered = await registeredControllers(controllers, snapshot);
  // A controller that was removed from the quorum stays registered.
  const observers = registered.filter((id) => quorum?.observers.includes(id));
  const ids = new Set([...brokerIds, ...(quorum?.voters ?? []).map(({ id }) => id), ...observers]);
  const inspect = async (id: number): Promise<InspectedNode> => {
    const isBroker = brokerIds.has(id);
    const isController = voterOf(snapshot, id) !== undefined || observers.includes(id);
    const roles: NodeRole[] = isBroker ? ["broker"] : [];
    if (isController) roles.push("controller");
    const cluster = isBroker ? brokers : controllers;
    const isListed = isBroker ? brokerOf(snapshot, id)?.state === "live" : registered.includes(id);
    const listener = isBroker ? "broker" : "controller";
    const found =
      cluster !== undefined && isListed
        ? await ifResponding(cluster, describeNode(cluster, id, listener))
        : undefined;
    const unknown = { software: null, kafkaRelease: null };
    return { id, roles, isActiveController: quorum?.leaderId === id, ...(found ?? unknown) };
  };
  return await Promise.all([...ids].sort((a, b) => a - b).map(inspect));
}

/** The keys that are set on a node, statically or dynamically. */
export function effectiveConfigs(details: NodeDetails | undefined): Map<string, string> {
  return new Map(details && [...details.staticConfigs, ...details.dynamicConfigs]);
}

export function withoutDetails({ details: _, ...node }: InspectedNode): MigrationNode {
  return node;
}

/** The Kafka release, such as "4.1", that introduced a level of `metadata.version`. */
export function releaseOf(level: number): string | null {
  return metadataVersionName(level)?.split("-")[0] ?? null;
}

async function registeredControllers(
  controllers: Cluster | undefined,
  snapshot: ClusterSnapshot,
): Promise<number[]> {
  if (controllers === undefined || snapshot.quorum === null) return [];
  const { clusterId, nodes } = await controllers.admin.describeCluster();
  if (clusterId === snapshot.clusterId) return nodes.map(({ id }) => id);
  throw new Fault(
    "configuration",
    `The controllers belong to cluster ${clusterId}, but the brokers to ${snapshot.clusterId}`,
  );
}

async function describeNode(
  cluster: Cluster,
  id: number,
  listener: NodeRole,
): Promise<Pick<InspectedNode, "software" | "kafkaRelease" | "details">> {
  // The admin client would send this request to the active controller. Without a quorum, Kafka
  // holds the snapshot's DescribeQuorum, which blocks the connections of the usual lane.
  const link = await cluster.link({ node: id, lane: "fetches" });
  const resource = { resourceType: RESOURCE_TYPES.broker, resourceName: `${id}` };
  const { results } = await link.ask(DescribeConfigs, {
    resources: [{ ...resource, configurationKeys: null }],
    includeSynonyms: true,
  });
  for (const { errorCode, errorMessage } of results) throwIfRefused(errorCode, errorMessage);
  const entries = results.flatMap(({ configs }) => configs);
  const valuesFrom = (...sources: number[]): Map<string, string> =>
    new Map(
      entries.flatMap(({ name, synonyms }) => {
        const value = synonyms.find((one) => one.name === name && sources.includes(one.source));
        return typeof value?.value === "string" ? [[name, value.value] as const] : [];
      }),
    );
  const isOdradek = isOdradekConfig(entries);
  const [, newest = 0] = link.offer.supportedFeatures.get(METADATA_VERSION) ?? [];
  return {
    software: isOdradek ? "odradek" : "kafka",
    kafkaRelease: isOdradek ? null : releaseOf(newest),
    details: {
      listener,
      versions: link.offer.versions,
      staticConfigs: valuesFrom(CONFIG_SOURCES.static),
      dynamicConfigs: valuesFrom(CONFIG_SOURCES.broker, CONFIG_SOURCES.cluster),
      defaultConfigs: valuesFrom(CONFIG_SOURCES.default),
      hiddenKeys: entries
        .filter(({ name, isSensitive, synonyms }) => {
          const isStatic = (one: (typeof synonyms)[number]): boolean =>
            one.name === name && one.source === CONFIG_SOURCES.static;
          return isSensitive && synonyms.some(isStatic);
        })
        .map(({ name }) => name),
    },
  };
}
