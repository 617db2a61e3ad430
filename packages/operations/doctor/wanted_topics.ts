// Topics that a client will need and that may not be there yet: whether the cluster could make
// them. Nothing is made by asking.

import type { Address } from "@odradek/base";
import { type ErrorName, errorName, errors } from "@odradek/protocol/errors";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { openLink, type VisitSettings } from "./visit.ts";

export interface TopicTrouble {
  readonly error: ErrorName;
  readonly why: string;
}

export interface WantedTopics {
  /** What keeps the topic that groups commit to from being created; undefined: nothing. */
  readonly offsets: TopicTrouble | undefined;
  /** The same for the topic with the state of share groups. */
  readonly shareState?: TopicTrouble | undefined;
  /** The same for a topic that a client names. */
  readonly named: TopicTrouble | undefined;
  readonly isThere: boolean;
  /** Whether brokers make what a client names. */
  readonly isAutomatic: boolean;
}

const OFFSETS_TOPIC = "__consumer_offsets";
const FACTOR = "offsets.topic.replication.factor";
const SHARE_TOPIC = "__share_group_state";
const SHARE_FACTOR = "share.coordinator.state.topic.replication.factor";
const AUTOMATIC = "auto.create.topics.enable";
const BROKER = 4;
const DEFAULT_SOURCE = 5;
/** Errors that other checks report, or that concern only this client. */
const NONE_OF_TOPICS = new Set<ErrorName>([
  "NONE",
  "TOPIC_ALREADY_EXISTS",
  "TOPIC_AUTHORIZATION_FAILED",
  "CLUSTER_AUTHORIZATION_FAILED",
  "NOT_CONTROLLER",
  "REQUEST_TIMED_OUT",
]);

/** `name`: of the topic that a client wants; any, if absent. Undefined: there is no answer. */
export async function wantedTopics(
  node: Address & { readonly id: number },
  settings: VisitSettings,
  name = "odradek-doctor",
): Promise<WantedTopics | undefined> {
  try {
    const link = await openLink(node, settings);
    try {
      const resource = {
        resourceType: BROKER,
        resourceName: `${node.id}`,
        configurationKeys: [FACTOR, SHARE_FACTOR, AUTOMATIC],
      };
      const { results } = await link.ask(DescribeConfigs, { resources: [resource] });
      const found = new Map(results[0]?.configs.map((one) => [one.name, one]));
      const internal = (topic: string, key: string) => {
        const factor = found.get(key);
        // A replication factor that is not set adapts to the number of brokers.
        const isSet = factor !== undefined && factor.configSource !== DEFAULT_SOURCE;
        return newTopic(topic, { partitions: 1, replicas: isSet ? Number(factor.value) : 1 });
      };
      const { topics } = await link.ask(CreateTopics, {
        validateOnly: true,
        timeoutMs: settings.requestTimeoutMs,
        topics: [
          internal(OFFSETS_TOPIC, FACTOR),
          internal(SHARE_TOPIC, SHARE_FACTOR),
          newTopic(name, { partitions: -1, replicas: -1 }),
        ],
      });
      const troubleOf = (topic: string): TopicTrouble | undefined => {
        const told = topics.find((one) => one.name === topic);
        const error = errorName(told?.errorCode ?? 0);
        return NONE_OF_TOPICS.has(error) ? undefined : { error, why: told?.errorMessage ?? error };
      };
      const told = topics.find((one) => one.name === name);
      return {
        offsets: troubleOf(OFFSETS_TOPIC),
        shareState: troubleOf(SHARE_TOPIC),
        named: troubleOf(name),
        isThere: told?.errorCode === errors.TOPIC_ALREADY_EXISTS.code,
        isAutomatic: found.get(AUTOMATIC)?.value !== "false",
      };
    } finally {
      link.close();
    }
  } catch {
    // The other hops tell of it.
    return undefined;
  }
}

function newTopic(
  name: string,
  { partitions, replicas }: { readonly partitions: number; readonly replicas: number },
) {
  return {
    name,
    numPartitions: partitions,
    replicationFactor: replicas,
    assignments: [],
    configs: [],
  };
}
