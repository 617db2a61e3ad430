// ShareGroupDescribe: share groups with their members and assignments.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { ShareGroupDescribe } from "@odradek/protocol/messages/share_group_describe";
import { Refusal } from "@odradek/protocol/refusal";
import type { DescribedShareGroup } from "../groups/share/commands.ts";
import type { GroupServices } from "./group_requests.ts";
import { checkProtocolEnabled, describeEach } from "./member_requests.ts";
import type { Services } from "./services.ts";

type DescribeServices = GroupServices & Pick<Services, "config" | "image">;

export function shareGroupDescribeEndpoint(services: DescribeServices): Endpoint {
  return endpoint(ShareGroupDescribe, {
    handle: async (request, context) => {
      checkProtocolEnabled(services, "share");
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
): Promise<DescribedShareGroup> {
  const group = await services.groups.query(groupId, { type: "describeShareGroup", groupId });
  const { topics } = services.image();
  const names = new Set<string>();
  const members = group.members.map((member) => {
    const topicPartitions = member.assignment.topicPartitions.flatMap((one) => {
      const topicName = topics.get(one.topicId)?.name;
      if (topicName === undefined) return [];
      names.add(topicName);
      return [{ ...one, topicName }];
    });
    return { ...member, assignment: { topicPartitions } };
  });
  for (const name of names) {
    if (services.hooks.authorize(context, "Describe", { type: "Topic", name })) continue;
    const detail = `Describing group ${groupId} requires Describe on all its assigned topics`;
    throw new Refusal("TOPIC_AUTHORIZATION_FAILED", detail);
  }
  return { ...group, members };
}

function rejected(groupId: string, { code, detail }: Refusal): DescribedShareGroup {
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
