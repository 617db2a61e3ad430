// The reads of an assessment. None may fail a change that the cluster itself would accept.

import { BrokerRefused, type Cluster } from "@odradek/client";
import { CONFIG_RESOURCE } from "@odradek/metadata";
import {
  type BrokerPrincipals,
  type ClientAuthentication,
  PRINCIPALS_KEY,
} from "@odradek/metadata/access/principals";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { ifResponding } from "../snapshot/responding.ts";

/** Resolves with undefined if the broker rejects the request. */
export function unlessRejected<T>(call: Promise<T>): Promise<T | undefined> {
  return call.catch((error: unknown) => {
    if (error instanceof BrokerRefused) return undefined;
    throw error;
  });
}

/** For a request to a particular broker, which may also be down. */
export function ifAvailable<T>(cluster: Cluster, call: Promise<T>): Promise<T | undefined> {
  return ifResponding(cluster, unlessRejected(call));
}

export interface ClusterPrincipals extends Omit<BrokerPrincipals, "caller" | "host"> {
  readonly caller: string | undefined;
  readonly host: string | undefined;
  /** The SASL mechanism of the caller's connection. */
  readonly mechanism: string | undefined;
  /** False for Apache Kafka and controllers: only the caller may be known. */
  readonly isReported: boolean;
}

/** Every broker has its own configuration, so the result combines all that respond. */
export async function readPrincipals(cluster: Cluster): Promise<ClusterPrincipals> {
  const first = await cluster.persist(() => principalsAt(cluster, "any"));
  const { sasl } = cluster.route;
  const mechanism = sasl?.mechanism;
  if (!first) {
    const name = sasl || cluster.usesTls ? sasl?.username : "ANONYMOUS";
    const assumed = { host: undefined, superUsers: [], nodes: [], isOpenWithoutAcls: false };
    return { ...assumed, caller: name && `User:${name}`, mechanism, isReported: false };
  }
  const reads = (await cluster.nodes()).map(({ id }) =>
    ifAvailable(cluster, principalsAt(cluster, { node: id })),
  );
  const all = [first, ...(await Promise.all(reads))];
  const superUsers = all.flatMap((one) => one?.superUsers ?? []);
  const nodes = all.flatMap((one) => one?.nodes ?? []);
  const usesGroups = all.every((one) => !one || one.usesGroups);
  const authentication = combined(all.flatMap((one) => (one ? [one.authentication] : [])));
  return { ...first, superUsers, nodes, usesGroups, authentication, mechanism, isReported: true };
}

function combined(
  all: readonly (ClientAuthentication | undefined)[],
): ClientAuthentication | undefined {
  if (!all.every((one) => one !== undefined)) return undefined;
  return {
    mechanisms: [...new Set(all.flatMap((one) => one.mechanisms))],
    plainUsers: [...new Set(all.flatMap((one) => one.plainUsers))],
    hasUnlistedUsers: all.some((one) => one.hasUnlistedUsers),
  };
}

/** Whether the cluster protects its internal topics. Kafka does not, and reports no principals. */
export async function hasGuards(cluster: Cluster): Promise<boolean> {
  return (await cluster.persist(() => principalsAt(cluster, "any"))) !== undefined;
}

/** Undefined if the node does not know the key, and null if it withholds the value. */
export async function principalsAt(
  cluster: Cluster,
  target: "any" | { readonly node: number },
): Promise<BrokerPrincipals | null | undefined> {
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "" };
  const resources = [{ ...resource, configurationKeys: [PRINCIPALS_KEY] }];
  const { results } = await cluster.ask(target, DescribeConfigs, { resources });
  const value = results[0]?.configs.find(({ name }) => name === PRINCIPALS_KEY)?.value;
  return typeof value === "string" ? (JSON.parse(value) as BrokerPrincipals) : value;
}
