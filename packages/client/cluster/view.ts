// The cluster as a client sees it: an immutable view, made from answers to Metadata. Pure.

import { type Address, type Uuid, ZERO_UUID } from "@odradek/base";
import type { Metadata } from "@odradek/protocol/messages/metadata";
import type { Response } from "@odradek/protocol/schema/mod";
import { BrokerRefused, refusalOf } from "../refused.ts";

export interface PartitionView {
  readonly partition: number;
  /** Node id; undefined: the partition has no leader. */
  readonly leader: number | undefined;
  /** -1 if unknown. */
  readonly leaderEpoch: number;
  /** Node ids, the preferred leader first. */
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
  readonly offlineReplicas: readonly number[];
}

export interface TopicView {
  readonly name: string;
  /** All zeros if the broker does not report topic ids. */
  readonly topicId: Uuid;
  readonly isInternal: boolean;
  /** All partitions; the index is the partition's number. */
  readonly partitions: readonly PartitionView[];
}

export interface NodeView extends Address {
  readonly id: number;
  /** null: the node has no `broker.rack`. */
  readonly rack: string | null;
}

export interface ClusterView {
  /** Null if unknown. */
  readonly clusterId: string | null;
  /** Node id; -1 if unknown. */
  readonly controllerId: number;
  readonly nodes: ReadonlyMap<number, NodeView>;
  readonly topics: ReadonlyMap<string, TopicView>;
  /** Errors by topic, for topics whose metadata a broker did not return. */
  readonly refusals: ReadonlyMap<string, BrokerRefused>;
}

export const NOTHING_KNOWN: ClusterView = {
  clusterId: null,
  controllerId: -1,
  nodes: new Map(),
  topics: new Map(),
  refusals: new Map(),
};

/** The parts of an answer that the view is made from. */
export type MetadataAnswer = Pick<
  Response<typeof Metadata>,
  "clusterId" | "controllerId" | "brokers" | "topics"
>;
type MetadataTopic = MetadataAnswer["topics"][number];

/**
 * The view after an answer, which has all topics that the client knows. A leader whose epoch is
 * older than the known one is ignored: the broker that reported it lags behind.
 */
export function viewAfter(before: ClusterView, answer: MetadataAnswer): ClusterView {
  const topics = new Map<string, TopicView>();
  const refusals = new Map<string, BrokerRefused>();
  for (const topic of answer.topics) {
    const name = topic.name ?? "";
    const refusal = refusalOf(topic.errorCode);
    if (refusal !== undefined) refusals.set(name, ofTopic(name, refusal));
    else topics.set(name, topicView(topic, before.topics.get(name)));
  }
  return {
    clusterId: answer.clusterId,
    controllerId: answer.controllerId,
    nodes: new Map(answer.brokers.map(({ nodeId, host, port, rack }) => [
      nodeId,
      { id: nodeId, host, port, rack },
    ])),
    topics,
    refusals,
  };
}

/** The view after which any epoch counts as newer: a cluster that was restored begins anew. */
export function withoutEpochs(view: ClusterView): ClusterView {
  const topics = [...view.topics].map(([name, topic]): [string, TopicView] => {
    const partitions = topic.partitions.map((one) => ({ ...one, leaderEpoch: -1 }));
    return [name, { ...topic, partitions }];
  });
  return { ...view, topics: new Map(topics) };
}

function ofTopic(name: string, { error, message }: BrokerRefused): BrokerRefused {
  return new BrokerRefused(error, `Cannot use topic "${name}": ${message}`);
}

function topicView(topic: MetadataTopic, before: TopicView | undefined): TopicView {
  const { topicId, isInternal } = topic;
  const isSame = before !== undefined && before.topicId === topicId && topicId !== ZERO_UUID;
  const partitions = topic.partitions.map((one): PartitionView => {
    const known = isSame ? before.partitions[one.partitionIndex] : undefined;
    if (known !== undefined && known.leaderEpoch > one.leaderEpoch) return known;
    return {
      partition: one.partitionIndex,
      leader: one.leaderId < 0 ? undefined : one.leaderId,
      leaderEpoch: one.leaderEpoch,
      replicas: one.replicaNodes,
      inSyncReplicas: one.isrNodes,
      offlineReplicas: one.offlineReplicas,
    };
  });
  partitions.sort((a, b) => a.partition - b.partition);
  return { name: topic.name ?? "", topicId, isInternal, partitions };
}
