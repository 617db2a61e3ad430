// StreamsGroupDescribe: streams groups with their topologies, members and tasks.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { StreamsGroupDescribe } from "@odradek/protocol/messages/streams_group_describe";
import { Refusal } from "@odradek/protocol/refusal";
import type { DescribedStreamsGroup } from "../groups/streams/commands.ts";
import { namedTopics } from "../groups/streams/topology/topology.ts";
import type { GroupServices } from "./group_requests.ts";
import { checkProtocolEnabled, describeEach } from "./member_requests.ts";
import type { Services } from "./services.ts";

type DescribeServices = GroupServices & Pick<Services, "clock" | "config" | "image">;

/** The status of a topology description: brokers store none. */
const NOT_STORED = 1;

export function streamsGroupDescribeEndpoint(services: DescribeServices): Endpoint {
  return endpoint(StreamsGroupDescribe, {
    handle: async (request, context) => {
      checkProtocolEnabled(services, "streams");
      const status = request.includeTopologyDescription && {
        topologyDescriptionStatus: NOT_STORED,
      };
      const groups = await describeEach<DescribedStreamsGroup>(services, context, {
        ...request,
        describe: async (groupId) => ({
          ...(await describe(services, context, groupId)),
          ...status,
        }),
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
): Promise<DescribedStreamsGroup> {
  const group = await services.groups.query(groupId, { type: "describeStreamsGroup", groupId });
  for (const name of namedTopics(group.topology?.subtopologies ?? [])) {
    if (services.hooks.authorize(context, "Describe", { type: "Topic", name })) continue;
    const detail = `Describing group ${groupId} requires Describe on all topics of its topology`;
    throw new Refusal("TOPIC_AUTHORIZATION_FAILED", detail);
  }
  return group;
}

function rejected(groupId: string, { code, detail }: Refusal): DescribedStreamsGroup {
  return {
    errorCode: code,
    errorMessage: detail ?? null,
    groupId,
    groupState: "",
    groupEpoch: 0,
    assignmentEpoch: 0,
    members: [],
  };
}
