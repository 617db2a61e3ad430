// Creates and deletes topics, adds partitions, and deletes records from their beginning.

import { safeInteger, type TopicPartition, type Uuid, ZERO_UUID } from "@odradek/base";
import { CreatePartitions } from "@odradek/protocol/messages/create_partitions";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DeleteRecords } from "@odradek/protocol/messages/delete_records";
import { DeleteTopics } from "@odradek/protocol/messages/delete_topics";
import type { Connections } from "../cluster/connections.ts";
import {
  askOffsets,
  type FoundOffset,
  type OffsetOptions,
  type OffsetQuery,
} from "../consumer/offsets.ts";
import { validateOnlyNames } from "../options/admin_names.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { BrokerRefused, noAnswer, refusalOf } from "../refused.ts";
import { checkArray, wrongArgument } from "../settings.ts";
import { isNotYetDone, type Outcome, settle } from "./outcome.ts";

export interface NewTopic {
  readonly name: string;
  /** Number of partitions. Default: the brokers' `num.partitions`. */
  readonly partitions?: number | undefined;
  /** Default: the brokers' `default.replication.factor`. */
  readonly replicationFactor?: number | undefined;
  /**
   * Node ids per partition, preferred leader first. Replaces `partitions` and `replicationFactor`.
   */
  readonly replicas?: readonly (readonly number[])[] | undefined;
  /** Values by topic configuration key, such as `retention.ms`. */
  readonly configs?: Readonly<Record<string, string>>;
}

export interface CreatedTopic {
  readonly name: string;
  /** All zeros if the broker does not report it. */
  readonly topicId: Uuid;
  /** -1, like `replicationFactor`, if the broker does not report it. */
  readonly partitions: number;
  readonly replicationFactor: number;
}

export interface CreateOptions {
  /** Validates the request without creating anything. Default: false. */
  readonly validateOnly?: boolean;
}

const NEW_TOPIC: OptionNames<NewTopic> = {
  of: "a topic in createTopics()",
  known: { name: true, partitions: true, replicationFactor: true, replicas: true, configs: true },
  foreign: {
    topic: "name",
    numPartitions: "partitions",
    replicaAssignment: "replicas",
    configEntries: "configs",
  },
};

export function createTopics(
  cluster: Connections,
  topics: readonly NewTopic[],
  options: CreateOptions = {},
): Promise<Map<NewTopic, Outcome<CreatedTopic>>> {
  const names = validateOnlyNames("createTopics()");
  const { validateOnly = false } = checkOptions(options, names);
  checkArray("topics", topics);
  for (const one of topics) {
    if (typeof one !== "object") throw wrongArgument("topic", one, "{ name, partitions }");
    // `{ ...topic("orders"), partitions: 3 }` is a valid argument, so serdes are not reported.
    checkOptions<NewTopic>({ ...one, ...{ key: undefined, value: undefined } }, NEW_TOPIC);
  }
  const timeoutMs = cluster.settings.requestTimeoutMs;
  const ask = async (items: readonly NewTopic[]) => {
    const draft = { topics: items.map(creatable), timeoutMs, validateOnly };
    const answer = await cluster.ask("any", CreateTopics, draft);
    return answersOf(items, (item) => {
      const told = answer.topics.find(({ name }) => name === item.name);
      if (told === undefined) return undefined;
      const { topicId, numPartitions: partitions, replicationFactor } = told;
      return refusalOf(told.errorCode, told.errorMessage) ??
        { name: item.name, topicId, partitions, replicationFactor };
    });
  };
  return settle(cluster, { items: topics, ask, passes: isNotYetDone });
}

function creatable({ name, partitions, replicationFactor, replicas = [], configs = {} }: NewTopic) {
  const isPlaced = replicas.length > 0;
  return {
    name,
    numPartitions: isPlaced ? -1 : partitions ?? -1,
    replicationFactor: isPlaced ? -1 : replicationFactor ?? -1,
    assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  };
}

export function deleteTopics(
  cluster: Connections,
  names: readonly string[],
): Promise<Map<string, Outcome<true>>> {
  const timeoutMs = cluster.settings.requestTimeoutMs;
  const ask = async (items: readonly string[]) => {
    const topics = items.map((name) => ({ name, topicId: ZERO_UUID }));
    const answer = await cluster.ask("any", DeleteTopics, (version) => ({
      topicNames: items,
      ...(version < 6 ? {} : { topics }),
      timeoutMs,
    }));
    return answersOf(items, (item) => {
      const told = answer.responses.find(({ name }) => name === item);
      return told && (refusalOf(told.errorCode, told.errorMessage) ?? true);
    });
  };
  return settle(cluster, { items: names, ask, passes: isNotYetDone });
}

/** An increase of a topic's partition count. */
export interface NewPartitions {
  /** The topic name. */
  readonly name: string;
  /** The new total, not the number to add. */
  readonly partitions: number;
  /** Node ids of each new partition, as in `NewTopic`. */
  readonly replicas?: readonly (readonly number[])[] | undefined;
}

const NEW_PARTITIONS: OptionNames<NewPartitions> = {
  of: "a topic in createPartitions()",
  known: { name: true, partitions: true, replicas: true },
  foreign: { topic: "name", count: "partitions", assignments: "replicas" },
};

export function createPartitions(
  cluster: Connections,
  topics: readonly NewPartitions[],
  options: CreateOptions = {},
): Promise<Map<NewPartitions, Outcome<true>>> {
  const names = validateOnlyNames("createPartitions()");
  const { validateOnly = false } = checkOptions(options, names);
  checkArray("topics", topics);
  for (const one of topics) checkOptions(one, NEW_PARTITIONS);
  const timeoutMs = cluster.settings.requestTimeoutMs;
  const ask = async (items: readonly NewPartitions[]) => {
    const enlarged = items.map(({ name, partitions, replicas }) => ({
      name,
      count: partitions,
      assignments: replicas?.map((brokerIds) => ({ brokerIds })) ?? null,
    }));
    const draft = { topics: enlarged, timeoutMs, validateOnly };
    const answer = await cluster.ask("any", CreatePartitions, draft);
    return answersOf(items, (item) => {
      const told = answer.results.find(({ name }) => name === item.name);
      return told && (refusalOf(told.errorCode, told.errorMessage) ?? true);
    });
  };
  return settle(cluster, { items: topics, ask, passes: isNotYetDone });
}

/** All records of a partition before an offset. */
export interface RecordsToDelete extends TopicPartition {
  /** The first offset to keep; -1 deletes up to the high watermark. */
  readonly offset: number;
}

/** The new log start offset of each partition. */
export function deleteRecords(
  cluster: Connections,
  cuts: readonly RecordsToDelete[],
): Promise<Map<RecordsToDelete, Outcome<number>>> {
  const timeoutMs = cluster.settings.requestTimeoutMs;
  const askOne = async (cut: RecordsToDelete): Promise<Outcome<number>> => {
    const { topic, partition, offset } = cut;
    const partitions = [{ partitionIndex: partition, offset: BigInt(offset) }];
    try {
      const draft = { topics: [{ name: topic, partitions }], timeoutMs };
      const answer = await cluster.ask({ leaderOf: cut }, DeleteRecords, draft);
      const told = answer.topics[0]?.partitions[0];
      if (told === undefined) return noAnswer();
      return refusalOf(told.errorCode) ?? safeInteger(told.lowWatermark);
    } catch (error) {
      if (error instanceof BrokerRefused) return error;
      throw error;
    }
  };
  const ask = async (items: readonly RecordsToDelete[]) => {
    const answers = await Promise.all(items.map(askOne));
    return answersOf(items, (_, i) => answers[i]);
  };
  return settle(cluster, { items: cuts, ask });
}

function answersOf<Item, Done>(
  items: readonly Item[],
  answerOf: (item: Item, index: number) => Outcome<Done> | undefined,
): Map<Item, Outcome<Done>> {
  return new Map(items.map((item, i) => [item, answerOf(item, i) ?? noAnswer()]));
}

const LIST_OFFSETS_NAMES: OptionNames<OffsetOptions> = {
  of: "listOffsets()",
  known: { isolationLevel: true },
  foreign: { readUncommitted: "isolationLevel" },
};

export function listOffsets<Q extends OffsetQuery>(
  cluster: Connections,
  items: readonly Q[],
  given: OffsetOptions = {},
): Promise<Map<Q, Outcome<FoundOffset>>> {
  const options = checkOptions(given, LIST_OFFSETS_NAMES);
  return settle(cluster, { items, ask: (some) => askOffsets(cluster, some, options) });
}
