// ShareGroupDescribe: share groups with their members and assignments.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { ShareGroupDescribe } from "@odradek/protocol/messages/share_group_describe";
import type { DescribedShareGroup } from "../groups/share/commands.ts";
import type { GroupServices } from "./group_requests.ts";
import {
  assignmentNamer,
  checkProtocolEnabled,
  describeEach,
  rejectedGroup,
} from "./member_requests.ts";
import type { Services } from "./services.ts";

type DescribeServices = GroupServices & Pick<Services, "clock" | "config" | "image">;

export function shareGroupDescribeEndpoint(services: DescribeServices): Endpoint {
  return endpoint(ShareGroupDescribe, {
    handle: async (request, context) => {
      checkProtocolEnabled(services, "share");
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
): Promise<DescribedShareGroup> {
  const group = await services.groups.query(groupId, { type: "describeShareGroup", groupId });
  const named = assignmentNamer(services, context, groupId);
  const members = group.members.map((one) => ({ ...one, assignment: named(one.assignment) }));
  return { ...group, members };
}
