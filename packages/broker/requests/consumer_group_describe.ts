// ConsumerGroupDescribe: consumer groups with their members and assignments.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { Refusal } from "@odradek/protocol/refusal";
import type { DescribedConsumerGroup } from "../groups/consumer/commands.ts";
import { enabledAssignors } from "../groups/settings.ts";
import type { GroupServices } from "./group_requests.ts";
import { checkProtocolEnabled, describeEach } from "./member_requests.ts";
import type { Services } from "./services.ts";

type DescribeServices = GroupServices & Pick<Services, "config" | "image">;
type DescribedAssignment = DescribedConsumerGroup["members"][number]["assignment"];

export function consumerGroupDescribeEndpoint(services: DescribeServices): Endpoint {
  return endpoint(ConsumerGroupDescribe, {
    handle: async (request, context) => {
      checkProtocolEnabled(services, "consumer");
      const groups = await describeEach(services, context, {
        ...request,
        describe: (groupId) => describe(services, context, groupId),
        rejected,
      });
      return { groups };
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
