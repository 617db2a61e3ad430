// StreamsGroupDescribe: streams groups with their topologies, members and tasks.

import {
  type Endpoint,
  endpoint,
  GROUP_OPERATIONS,
  operationBits,
  type RequestContext,
} from "@odradek/network";
import {
  StreamsGroupDescribe,
  type StreamsGroupDescribeRequest,
} from "@odradek/protocol/messages/streams_group_describe";
import { Refusal } from "@odradek/protocol/refusal";
import type { DescribedStreamsGroup } from "../groups/streams/commands.ts";
import { namedTopics } from "../groups/streams/topology/topology.ts";
import { authorizeGroup, checkGroupId, type GroupServices } from "./group_requests.ts";
import { checkProtocolEnabled } from "./member_requests.ts";
import type { Services } from "./services.ts";

type DescribeServices = GroupServices & Pick<Services, "config" | "image">;

/** The status of a topology description: brokers store none. */
const NOT_STORED = 1;

export function streamsGroupDescribeEndpoint(services: DescribeServices): Endpoint {
  return endpoint(StreamsGroupDescribe, {
    handle: async (request, context) => {
      checkProtocolEnabled(services, "streams");
      const describeOne = async (groupId: string): Promise<DescribedStreamsGroup> => {
        try {
          const group = await describe(services, context, groupId);
          return { ...group, ...optionalFields(services, context, { ...request, groupId }) };
        } catch (error) {
          if (error instanceof Refusal) return rejected(groupId, error);
          throw error;
        }
      };
      // Each group once, so that a small request cannot multiply a large description.
      return { groups: await Promise.all([...new Set(request.groupIds)].map(describeOne)) };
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
  authorizeGroup(services, context, { operation: "Describe", groupId });
  checkGroupId(groupId);
  const group = await services.groups.query(groupId, { type: "describeStreamsGroup", groupId });
  for (const name of namedTopics(group.topology?.subtopologies ?? [])) {
    if (services.hooks.authorize(context, "Describe", { type: "Topic", name })) continue;
    const detail = `Describing group ${groupId} requires Describe on all topics of its topology`;
    throw new Refusal("TOPIC_AUTHORIZATION_FAILED", detail);
  }
  return group;
}

function optionalFields(
  { hooks }: DescribeServices,
  context: RequestContext,
  request: StreamsGroupDescribeRequest & { readonly groupId: string },
): Partial<DescribedStreamsGroup> {
  const resource = { type: "Group", name: request.groupId } as const;
  const operations = (): number =>
    operationBits(GROUP_OPERATIONS, (operation) => hooks.allows(context, operation, resource));
  return {
    ...(request.includeAuthorizedOperations ? { authorizedOperations: operations() } : undefined),
    ...(request.includeTopologyDescription ? { topologyDescriptionStatus: NOT_STORED } : undefined),
  };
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
