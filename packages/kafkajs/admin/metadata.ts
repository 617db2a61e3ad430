// What brokers tell of topics and of the cluster.

import { type Cluster, type Target, throwIfRefused } from "@odradek/client/internal";
import { Metadata } from "@odradek/protocol/messages/metadata";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Admin, ITopicMetadata } from "../types/admin/admin.ts";
import { type AdminCalls, type AdminOptions, isPassing } from "./admin_calls.ts";
import { check, checkTopic } from "./checks.ts";

type TopicAnswer = Response<typeof Metadata>["topics"][number];

/** Fetches metadata for these topics, or for all. Never creates one. */
export async function askTopics(
  cluster: Cluster,
  names: readonly string[] | "all",
  target: Target = "any",
): Promise<readonly TopicAnswer[]> {
  const topics = names === "all" ? null : names.map((name) => ({ name }));
  const answer = await cluster.ask(target, Metadata, (version) => ({
    topics,
    ...(version < 4 ? {} : { allowAutoTopicCreation: false }),
  }));
  return answer.topics;
}

/** Throws BrokerRefused for a topic that cannot be used, and for a partition without a leader. */
export function throwIfUnusable(topics: readonly TopicAnswer[]): void {
  for (const { errorCode } of topics) throwIfRefused(errorCode);
  for (const { partitions } of topics) {
    for (const { errorCode } of partitions) throwIfRefused(errorCode);
  }
}

export async function listTopics(calls: AdminCalls): Promise<string[]> {
  const topics = await calls.call("list topics", (cluster) => askTopics(cluster, "all"), isPassing);
  return topics.map(({ name }) => name ?? "");
}

/** Where all topics are wanted, one without a leader does not keep the others back. */
export async function fetchTopicMetadata(
  calls: AdminCalls,
  { topics: names = [] }: AdminOptions<"fetchTopicMetadata"> = { topics: [] },
): Promise<{ topics: ITopicMetadata[] }> {
  check(names === null || Array.isArray(names), `Invalid topics array ${names}`);
  names?.forEach(checkTopic);
  const areAll = !names?.length;
  const ask = async (cluster: Cluster) => {
    const topics = await askTopics(cluster, areAll ? "all" : names);
    if (!areAll) throwIfUnusable(topics);
    return topics;
  };
  const topics = await calls.call("fetch metadata", ask, isPassing);
  return {
    topics: topics.map(({ name, partitions }) => ({
      name: name ?? "",
      partitions: partitions.map((one) => ({
        partitionErrorCode: one.errorCode,
        partitionId: one.partitionIndex,
        leader: one.leaderId,
        replicas: one.replicaNodes,
        isr: one.isrNodes,
        offlineReplicas: one.offlineReplicas,
      })),
    })),
  };
}

export async function describeCluster(calls: AdminCalls): ReturnType<Admin["describeCluster"]> {
  const ask = (cluster: Cluster) =>
    cluster.ask("any", Metadata, (version) => ({
      topics: [],
      ...(version < 4 ? {} : { allowAutoTopicCreation: false }),
    }));
  const { brokers, controllerId, clusterId } = await calls.call("describe", ask, isPassing);
  return {
    brokers: brokers.map(({ nodeId, host, port }) => ({ nodeId, host, port })),
    controller: controllerId < 0 ? null : controllerId,
    clusterId: clusterId ?? "",
  };
}
