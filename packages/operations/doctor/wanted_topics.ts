// Topics that a client will need and that may not be there yet: whether the cluster could make
// them. Nothing is made by asking.

import type { Address } from "@odradek/base";
import type { Link } from "@odradek/client/cluster/link";
import { ACL_OPERATIONS } from "@odradek/protocol/acls";
import { type ErrorName, errorName, errors } from "@odradek/protocol/errors";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { accessAt } from "../snapshot/access.ts";
import { unlessFailed } from "../snapshot/reachability.ts";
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
  /** Set if the user can neither produce to the named topic nor consume from it. */
  readonly access?: "none" | "describe" | undefined;
  /** Why it is unknown whether internal topics and topics with default settings can be created. */
  readonly unchecked?: string | undefined;
}

const OFFSETS_TOPIC = "__consumer_offsets";
const FACTOR = "offsets.topic.replication.factor";
const SHARE_TOPIC = "__share_group_state";
const SHARE_FACTOR = "share.coordinator.state.topic.replication.factor";
const AUTOMATIC = "auto.create.topics.enable";
const BROKER = 4;
const DEFAULT_SOURCE = 5;
const ANY_NAME = "odradek-doctor";
const READ_OR_WRITE = (1 << ACL_OPERATIONS.Read) | (1 << ACL_OPERATIONS.Write);
const CREATABLE: readonly ErrorName[] = ["NONE", "TOPIC_ALREADY_EXISTS"];
const NO_CONTROLLER: readonly ErrorName[] = ["NOT_CONTROLLER", "REQUEST_TIMED_OUT"];

/** `name` is the topic that a client wants to use. Returns undefined if there is no response. */
export async function wantedTopics(
  node: Address & { readonly id: number },
  settings: VisitSettings,
  name?: string,
): Promise<WantedTopics | undefined> {
  const link = await openLink(node, settings).catch(unlessFailed);
  if (link === undefined) return undefined;
  return await validate(link, { id: node.id, name, timeoutMs: settings.requestTimeoutMs })
    .catch(unlessFailed)
    .finally(() => link.close());
}

async function validate(
  link: Link,
  { id, name, timeoutMs }: { id: number; name: string | undefined; timeoutMs: number },
): Promise<WantedTopics | undefined> {
  const may = await accessAt(link);
  const configs = may("DescribeConfigs") ? await brokerConfigs(link, id) : undefined;
  const lacking = (["DescribeConfigs", "Create"] as const).find((one) => !may(one));
  const internal = (topic: string, key: string) => {
    const factor = configs?.get(key);
    // A replication factor that is not set adapts to the number of brokers.
    const isSet = factor !== undefined && factor.configSource !== DEFAULT_SOURCE;
    return newTopic(topic, { partitions: 1, replicas: isSet ? Number(factor.value) : 1 });
  };
  const { isThere = false, access } = name === undefined ? {} : await lookUp(link, name);
  const isNew = name === undefined ? !lacking : !isThere && access === undefined;
  const topics = [
    ...(lacking ? [] : [internal(OFFSETS_TOPIC, FACTOR), internal(SHARE_TOPIC, SHARE_FACTOR)]),
    ...(isNew ? [newTopic(name ?? ANY_NAME, { partitions: -1, replicas: -1 })] : []),
  ];
  const request = { validateOnly: true, timeoutMs, topics };
  const results = topics.length === 0 ? [] : (await link.ask(CreateTopics, request)).topics;
  if (results.some(({ errorCode }) => NO_CONTROLLER.includes(errorName(errorCode))))
    return undefined;
  const troubleOf = (topic: string): TopicTrouble | undefined => {
    const result = results.find((one) => one.name === topic);
    const error = errorName(result?.errorCode ?? 0);
    return CREATABLE.includes(error) ? undefined : { error, why: result?.errorMessage ?? error };
  };
  return {
    offsets: troubleOf(OFFSETS_TOPIC),
    shareState: troubleOf(SHARE_TOPIC),
    named: troubleOf(name ?? ANY_NAME),
    isThere,
    isAutomatic: configs?.get(AUTOMATIC)?.value !== "false",
    access,
    unchecked: lacking && "this needs Describe, DescribeConfigs and Create on the cluster",
  };
}

async function brokerConfigs(link: Link, id: number) {
  const configurationKeys = [FACTOR, SHARE_FACTOR, AUTOMATIC];
  const resource = { resourceType: BROKER, resourceName: `${id}`, configurationKeys };
  const { results } = await link.ask(DescribeConfigs, { resources: [resource] });
  return new Map(results[0]?.configs.map((one) => [one.name, one]));
}

async function lookUp(link: Link, name: string): Promise<Pick<WantedTopics, "isThere" | "access">> {
  const { topics } = await link.ask(Metadata, {
    topics: [{ name }],
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  });
  const { errorCode, topicAuthorizedOperations: bits = -1 } = topics[0] ?? {};
  if (errorCode === errors.TOPIC_AUTHORIZATION_FAILED.code)
    return { isThere: false, access: "none" };
  if (errorCode !== errors.NONE.code) return { isThere: false };
  return { isThere: true, access: bits < 0 || bits & READ_OR_WRITE ? undefined : "describe" };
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
