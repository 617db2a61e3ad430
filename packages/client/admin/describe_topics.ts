// Describes topics by DescribeTopicPartitions (KIP-966), or by Metadata where a broker does not
// offer that.

import { DescribeTopicPartitions } from "@odradek/protocol/messages/describe_topic_partitions";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Connections } from "../cluster/connections.ts";
import type { PartitionView, TopicView } from "../cluster/view.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { BrokerRefused, refusalOf } from "../refused.ts";
import type { Outcome } from "./outcome.ts";

export interface DescribedPartition extends PartitionView {
  /** Replicas outside the ISR that have all committed records (KIP-966), if reported. */
  readonly eligibleLeaderReplicas?: readonly number[] | undefined;
  /** The last in-sync replica when the ISR is empty; undefined if not reported. */
  readonly lastKnownEligible?: readonly number[] | undefined;
}

export interface DescribedTopic extends TopicView {
  readonly partitions: readonly DescribedPartition[];
}

export interface DescribeTopicsOptions {
  /** Partitions per request. Default: 2000. */
  readonly pageSize?: number | undefined;
}

const DESCRIBE_TOPICS_NAMES: OptionNames<DescribeTopicsOptions> = {
  of: "describeTopics()",
  known: { pageSize: true },
};

const PAGE_SIZE = 2000;

/** The topics in the order of the names. */
export async function describeTopics(
  cluster: Connections,
  names: readonly string[],
  options: DescribeTopicsOptions = {},
): Promise<Map<string, Outcome<DescribedTopic>>> {
  const { pageSize = PAGE_SIZE } = checkOptions(options, DESCRIBE_TOPICS_NAMES);
  if (names.length === 0) return new Map();
  return await cluster.persist(async () => {
    const link = await cluster.link("any");
    return link.versionOf(DescribeTopicPartitions) === undefined
      ? await fromMetadata(cluster, names)
      : await fromPages(cluster, names, pageSize);
  });
}

async function fromMetadata(cluster: Connections, names: readonly string[]) {
  const found = new Map((await cluster.topics()).map((topic) => [topic.name, topic]));
  return new Map(names.map((name) => [name, found.get(name) ?? unknownTopic()] as const));
}

type Answer = Response<typeof DescribeTopicPartitions>;
type Cursor = Answer["nextCursor"];

async function fromPages(cluster: Connections, names: readonly string[], pageSize: number) {
  const described = new Map<string, Outcome<DescribedTopic>>();
  let cursor: Cursor = null;
  do {
    const answer: Answer = await cluster.ask("any", DescribeTopicPartitions, {
      topics: names.map((name) => ({ name })),
      responsePartitionLimit: pageSize,
      cursor,
    });
    for (const topic of answer.topics) addPage(described, topic);
    cursor = answer.nextCursor;
  } while (cursor !== null);
  return new Map(names.map((name) => [name, described.get(name) ?? unknownTopic()] as const));
}

/** A topic may come in several pages. */
function addPage(
  described: Map<string, Outcome<DescribedTopic>>,
  topic: Answer["topics"][number],
): void {
  const name = topic.name ?? "";
  const refusal = refusalOf(topic.errorCode);
  if (refusal !== undefined) return void described.set(name, refusal);
  const before = described.get(name);
  const partitions = before !== undefined && "partitions" in before ? before.partitions : [];
  described.set(name, {
    name,
    topicId: topic.topicId,
    isInternal: topic.isInternal,
    partitions: [...partitions, ...topic.partitions.map(partitionOf)],
  });
}

function partitionOf(one: Answer["topics"][number]["partitions"][number]): DescribedPartition {
  return {
    partition: one.partitionIndex,
    leader: one.leaderId < 0 ? undefined : one.leaderId,
    leaderEpoch: one.leaderEpoch,
    replicas: one.replicaNodes,
    inSyncReplicas: one.isrNodes,
    offlineReplicas: one.offlineReplicas,
    eligibleLeaderReplicas: one.eligibleLeaderReplicas ?? undefined,
    lastKnownEligible: one.lastKnownElr ?? undefined,
  };
}

function unknownTopic(): BrokerRefused {
  return new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION");
}
