// Finds the permissions that the caller lacks for a change, before any part of it is made. Brokers
// report the caller's authorized operations (KIP-430), so this works with every authorizer.

import type { Cluster } from "@odradek/client";
import { ACL_OPERATIONS, type AccessOperation } from "@odradek/protocol/acls";
import { errors } from "@odradek/protocol/errors";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { Metadata } from "@odradek/protocol/messages/metadata";
import {
  type CommandAcl,
  COMMANDS,
  type CommandResource,
  commandText,
  quoted,
} from "../commands.ts";
import { counted } from "../texts.ts";

export interface RequiredPermission {
  readonly operation: AccessOperation;
  /** Undefined for an operation on the cluster. */
  readonly topic?: string | undefined;
}

/** Brokers report a principal only to users with Alter on the cluster. */
const ANY_USER = "User:NAME";
const TOPICS_PER_REQUEST = 1000;
/** The first version of Metadata with authorized operations. */
const OPERATIONS_SINCE = 8;
/** An ACL that allows one of these also allows Describe. */
const IMPLY_DESCRIBE: readonly AccessOperation[] = ["Describe", "Read", "Write", "Delete", "Alter"];

/**
 * The permissions that the caller is known to lack. Brokers report none for a topic that does not
 * exist, and controllers are not queried; the request itself then fails if a permission is missing.
 */
export async function missingPermissions(
  cluster: Cluster,
  required: readonly RequiredPermission[],
): Promise<RequiredPermission[]> {
  if (cluster.settings.ofControllers) return [];
  const names = new Set(required.map(({ topic }) => topic));
  const onCluster = names.has(undefined) ? await clusterOperations(cluster) : undefined;
  const topics = [...names].filter((name) => name !== undefined);
  const onTopics = await topicOperations(cluster, topics);
  return required.filter(({ operation, topic }) => {
    const bits = topic === undefined ? onCluster : onTopics.get(topic);
    if (bits === undefined || bits < 0) return false;
    // Without Describe, brokers report no operations, not even those that are allowed.
    if (bits === 0) return IMPLY_DESCRIBE.includes(operation);
    return (bits & (1 << ACL_OPERATIONS[operation])) === 0;
  });
}

/** The obstacles of a plan that needs `required`: one for each operation and resource type. */
export async function permissionObstacles(
  cluster: Cluster,
  required: readonly RequiredPermission[],
): Promise<string[]> {
  const missing = await missingPermissions(cluster, required);
  return [...Map.groupBy(missing, ({ operation }) => operation)].flatMap(([operation, some]) => {
    const topics = [...new Set(some.flatMap(({ topic }) => topic ?? []))];
    const text = (name: string, resource: CommandResource): string =>
      `You lack the ${operation} permission on ${name}. An administrator can grant it with ` +
      quoted(COMMANDS.allow({ principal: ANY_USER, operation, resource }));
    const isOnCluster = some.some(({ topic }) => topic === undefined);
    return [
      ...(isOnCluster ? [text("the cluster", { type: "cluster" })] : []),
      ...(topics.length > 0
        ? [text(counted("topic", topics), { type: "topic", name: topics[0] })]
        : []),
    ];
  });
}

/** The permission that a command of `permissionObstacles` grants; undefined for any other. */
export function grantedBy(command: string): Omit<CommandAcl, "principal"> | undefined {
  const [, operation = "", name] =
    / --operation (\w+) --(?:cluster|topic ([\w.-]+))$/.exec(command) ?? [];
  const needed = {
    operation,
    resource: { type: name === undefined ? "cluster" : "topic", name },
  } as const;
  return command === commandText(COMMANDS.allow({ principal: ANY_USER, ...needed }))
    ? needed
    : undefined;
}

function clusterOperations(cluster: Cluster): Promise<number | undefined> {
  return cluster.persist(async () => {
    const link = await cluster.link("any");
    if (link.versionOf(DescribeCluster) === undefined) return undefined;
    const response = await link.ask(DescribeCluster, { includeClusterAuthorizedOperations: true });
    return response.errorCode === 0 ? response.clusterAuthorizedOperations : undefined;
  });
}

async function topicOperations(
  cluster: Cluster,
  names: readonly string[],
): Promise<Map<string | null, number>> {
  const operations = new Map<string | null, number>();
  for (let at = 0; at < names.length; at += TOPICS_PER_REQUEST) {
    const topics = names.slice(at, at + TOPICS_PER_REQUEST).map((name) => ({ name }));
    const response = await cluster.persist(() =>
      cluster.ask("any", Metadata, (version) => ({
        topics,
        allowAutoTopicCreation: false,
        ...(version < OPERATIONS_SINCE ? {} : { includeTopicAuthorizedOperations: true }),
      })),
    );
    for (const { name, errorCode, topicAuthorizedOperations } of response.topics) {
      if (errorCode === 0) operations.set(name, topicAuthorizedOperations);
      else if (errorCode === errors.TOPIC_AUTHORIZATION_FAILED.code) operations.set(name, 0);
    }
  }
  return operations;
}
