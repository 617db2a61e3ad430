// ConsumerGroupDescribe: consumer groups with their members and assignments.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import type { DescribedConsumerGroup } from "../groups/consumer/commands.ts";
import { enabledAssignors } from "../groups/settings.ts";
import type { GroupServices } from "./group_requests.ts";
import {
  assignmentNamer,
  checkProtocolEnabled,
  describeEach,
  rejectedGroup,
} from "./member_requests.ts";
import type { Services } from "./services.ts";

type DescribeServices = GroupServices & Pick<Services, "clock" | "config" | "image">;

export function consumerGroupDescribeEndpoint(services: DescribeServices): Endpoint {
  return endpoint(ConsumerGroupDescribe, {
    handle: async (request, context) => {
      checkProtocolEnabled(services, "consumer");
      const groups = await describeEach(services, context, {
        ...request,
        describe: (groupId) => describe(services, context, groupId),
        rejected: rejectedGroup,
      });
      return { groups };
    },
    refuse: ({ groupIds }, refusal) => ({
      groups: groupIds.map((id) => rejectedGroup(id, refusal)),
    }),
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
  const named = assignmentNamer(services, context, groupId);
  const members = group.members.map((member) => ({
    ...member,
    assignment: named(member.assignment),
    targetAssignment: named(member.targetAssignment),
  }));
  return { ...group, members };
}
