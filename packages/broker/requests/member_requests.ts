// What the requests for consumer, share and streams groups have in common: checks and limits.

import type { Uuid } from "@odradek/base";
import type { RequestContext } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type { DescribedShareGroup } from "../groups/share/commands.ts";
import { authorizeGroup, checkGroupId, withAuthorizedOperations } from "./group_requests.ts";
import { mapInSlices } from "../calls/long_lists.ts";
import type { Services } from "./services.ts";

/** The maximum length of a member, instance or rack id. Each member keeps them in memory. */
const ID_LENGTH_MAX = 1024;
/** The names of a member must fit into one record. */
const SUBSCRIBED_TOPICS_MAX = 20_000;
const SUBSCRIBED_CHARACTERS_MAX = 1_000_000;

/** The features that enable the group protocols. */
const FEATURES = {
  consumer: "group.version",
  share: "share.version",
  streams: "streams.version",
} as const;

/** Throws Refusal with UNSUPPORTED_VERSION unless the cluster and this broker enable a protocol. */
export function checkProtocolEnabled(
  { config, image }: Pick<Services, "config" | "image">,
  protocol: keyof typeof FEATURES,
): void {
  const feature = FEATURES[protocol];
  const disabled = `The ${protocol} group protocol is disabled`;
  if (!image().features.has(feature)) {
    const level = protocol === "share" ? 2 : 1;
    const remedy = `run "odradek features upgrade --feature ${feature}=${level}"`;
    throw new Refusal("UNSUPPORTED_VERSION", `${disabled}: ${remedy}`);
  }
  // As in Kafka, only the feature enables share groups.
  if (protocol === "share") return;
  if (!config.value("group.coordinator.rebalance.protocols").includes(protocol)) {
    const remedy = "add it to group.coordinator.rebalance.protocols";
    throw new Refusal("UNSUPPORTED_VERSION", `${disabled}: ${remedy}`);
  }
}

export interface HeartbeatIds {
  readonly groupId: string;
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
}

/** Throws Refusal with INVALID_REQUEST if an id is blank or too long. */
export function checkHeartbeatIds({ groupId, memberId, instanceId, rackId }: HeartbeatIds): void {
  checkId("MemberId", memberId);
  if (groupId.trim() === "") throw invalidRequest("GroupId must not be empty");
  checkId("InstanceId", instanceId);
  checkId("RackId", rackId);
}

function checkId(field: string, id: string | null): void {
  if (id === null) return;
  if (id.trim() === "") throw invalidRequest(`${field} must not be empty`);
  if (id.length > ID_LENGTH_MAX) {
    throw invalidRequest(`${field} has ${id.length} characters; the limit is ${ID_LENGTH_MAX}`);
  }
}

/** Throws Refusal if a member subscribes to too many topics, or to one that it may not describe. */
export function authorizeSubscription(
  { hooks }: Pick<Services, "hooks">,
  context: RequestContext,
  names: readonly string[],
): void {
  checkSubscriptionSize(names);
  for (const name of names) {
    if (hooks.authorize(context, "Describe", { type: "Topic", name })) continue;
    throw new Refusal("TOPIC_AUTHORIZATION_FAILED");
  }
}

function checkSubscriptionSize(names: readonly string[]): void {
  const characters = names.reduce((sum, { length }) => sum + length, 0);
  if (names.length <= SUBSCRIBED_TOPICS_MAX && characters <= SUBSCRIBED_CHARACTERS_MAX) return;
  throw invalidRequest(
    `SubscribedTopicNames has ${names.length} topics with ${characters} characters; the limits ` +
      `are ${SUBSCRIBED_TOPICS_MAX} and ${SUBSCRIBED_CHARACTERS_MAX}: use several groups`,
  );
}

export function invalidRequest(message: string): Refusal {
  return new Refusal("INVALID_REQUEST", message);
}

/** Logs and counts the error of a coordinator if it says that a consumer group is full. */
export function reportFullConsumerGroup(
  { bounds }: Pick<Services, "bounds">,
  groupId: string,
  error: unknown,
): void {
  if (!(error instanceof Refusal) || error.error !== "GROUP_MAX_SIZE_REACHED") return;
  bounds.met("group.consumer.max.size", `Rejected a member: ${error.message}`, { group: groupId });
}

interface TopicAssignment {
  readonly topicPartitions: readonly { readonly topicId: Uuid }[];
}

/**
 * Adds the topic names to an assignment, and omits deleted topics. Throws Refusal if the caller
 * may not describe a topic.
 */
export type AssignmentNamer = <A extends TopicAssignment>(assignment: A) => A;

/** The result authorizes each topic once. */
export function assignmentNamer(
  { hooks, image }: Pick<Services, "hooks" | "image">,
  context: RequestContext,
  groupId: string,
): AssignmentNamer {
  const { topics } = image();
  const allowed = new Set<string>();
  const authorize = (name: string): void => {
    if (!allowed.has(name) && !hooks.authorize(context, "Describe", { type: "Topic", name })) {
      const detail = `Describing group ${groupId} requires Describe on all its assigned topics`;
      throw new Refusal("TOPIC_AUTHORIZATION_FAILED", detail);
    }
    allowed.add(name);
  };
  return (assignment) => ({
    ...assignment,
    topicPartitions: assignment.topicPartitions.flatMap((one) => {
      const topicName = topics.get(one.topicId)?.name;
      if (topicName === undefined) return [];
      authorize(topicName);
      return [{ ...one, topicName }];
    }),
  });
}

type RejectedGroup = Omit<DescribedShareGroup, "members"> & { readonly members: readonly never[] };

/** The description of a consumer or share group with an error. */
export function rejectedGroup(groupId: string, { code, detail }: Refusal): RejectedGroup {
  return {
    errorCode: code,
    errorMessage: detail ?? null,
    groupId,
    groupState: "",
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: "",
    members: [],
  };
}

export interface GroupDescriber<Described> {
  readonly groupIds: readonly string[];
  readonly includeAuthorizedOperations: boolean;
  /** Throws Refusal. */
  readonly describe: (groupId: string) => Promise<Described>;
  /** The description of a group with an error. */
  readonly rejected: (groupId: string, refusal: Refusal) => Described;
}

/** Describes each group once, so that a small request cannot multiply a large description. */
export function describeEach<Described extends { readonly groupId: string }>(
  services: Pick<Services, "hooks" | "clock">,
  context: RequestContext,
  { groupIds, includeAuthorizedOperations, describe, rejected }: GroupDescriber<Described>,
): Promise<Described[]> {
  const describeOne = async (groupId: string): Promise<Described> => {
    try {
      authorizeGroup(services, context, { operation: "Describe", groupId });
      checkGroupId(groupId);
      const group = await describe(groupId);
      if (!includeAuthorizedOperations) return group;
      return withAuthorizedOperations(services, context, group);
    } catch (error) {
      if (error instanceof Refusal) return rejected(groupId, error);
      throw error;
    }
  };
  return mapInSlices(services.clock, [...new Set(groupIds)], describeOne);
}
