// ConsumerGroupDescribe: consumer groups with their members and assignments.

import {
  type Endpoint,
  endpoint,
  GROUP_OPERATIONS,
  operationBits,
  type RequestContext,
} from "@odradek/network";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { Refusal } from "@odradek/protocol/refusal";
import type { DescribedConsumerGroup } from "../groups/consumer/commands.ts";
import { enabledAssignors } from "../groups/settings.ts";
import { authorizeGroup, checkGroupId, type GroupServices } from "./group_requests.ts";
import { checkProtocolEnabled } from "./member_requests.ts";
import type { Services } from "./services.ts";

type DescribeServices = GroupServices & Pick<Services, "config" | "image">;
type DescribedAssignment = DescribedConsumerGroup["members"][number]["assignment"];

export function consumerGroupDescribeEndpoint(services: DescribeServices): Endpoint {
  return endpoint(ConsumerGroupDescribe, {
    handle: async ({ groupIds, includeAuthorizedOperations }, context) => {
      checkProtocolEnabled(services, "consumer");
      const describeOne = async (groupId: string): Promise<DescribedConsumerGroup> => {
        try {
          const group = await describe(services, context, groupId);
          return includeAuthorizedOperations ? withOperations(services, context, group) : group;
        } catch (error) {
          if (error instanceof Refusal) return rejected(groupId, error);
          throw error;
        }
      };
      // Each group once, so that a small request cannot multiply a large description.
      return { groups: await Promise.all([...new Set(groupIds)].map(describeOne)) };
    },
    refuse: ({ groupIds }, refusal) => ({ groups: groupIds.map((id) => rejected(id, refusal)) }),
  });
}

/** Throws Refusal. */
async function describe(
  services: DescribeServices,
  context: RequestContext,
  groupId: string,
): Promise<DescribedConsumerGroup> {
  authorizeGroup(services, context, { operation: "Describe", groupId });
  checkGroupId(groupId);
  const assignors = enabledAssignors(services.config);
  const query = { type: "describeConsumerGroup", groupId, assignors } as const;
  const group = await services.groups.query(groupId, query);
  const { topics } = services.image();
  const names = new Set<string>();
  const named = ({ topicPartitions }: DescribedAssignment): DescribedAssignment => ({
    topicPartitions: topicPartitions.flatMap((one) => {
      const topicName = topics.get(one.topicId)?.name;
      if (topicName === undefined) return [];
      names.add(topicName);
      return [{ ...one, topicName }];
    }),
  });
  const members = group.members.map((member) => ({
    ...member,
    assignment: named(member.assignment),
    targetAssignment: named(member.targetAssignment),
  }));
  for (const name of names) {
    if (services.hooks.authorize(context, "Describe", { type: "Topic", name })) continue;
    const detail = `Describing group ${groupId} requires Describe on all its assigned topics`;
    throw new Refusal("TOPIC_AUTHORIZATION_FAILED", detail);
  }
  return { ...group, members };
}

function withOperations(
  { hooks }: DescribeServices,
  context: RequestContext,
  group: DescribedConsumerGroup,
): DescribedConsumerGroup {
  const resource = { type: "Group", name: group.groupId } as const;
  const authorizedOperations = operationBits(GROUP_OPERATIONS, (operation) =>
    hooks.allows(context, operation, resource),
  );
  return { ...group, authorizedOperations };
}

function rejected(groupId: string, { code, detail }: Refusal): DescribedConsumerGroup {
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
