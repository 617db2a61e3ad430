// DescribeGroups: classic groups with their members.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import {
  DescribeGroups,
  type DescribeGroupsRequest,
  type DescribeGroupsResponse,
} from "@odradek/protocol/messages/describe_groups";
import { Refusal } from "@odradek/protocol/refusal";
import type { GroupDescription } from "../groups/commands.ts";
import {
  authorizeGroup,
  type GroupListServices,
  withAuthorizedOperations,
} from "./group_requests.ts";
import { describeInSlices } from "../calls/long_lists.ts";

/** From here on a group that is not there is an error; before, it is dead. */
const NOT_FOUND_SINCE = 6;

export function describeGroupsEndpoint(services: GroupListServices): Endpoint {
  return endpoint(DescribeGroups, {
    handle: (request, context) => handleDescribeGroups(services, request, context),
    refuse: ({ groups }, { error }) => ({ groups: groups.map((id) => refused(id, error)) }),
  });
}

async function handleDescribeGroups(
  services: GroupListServices,
  request: DescribeGroupsRequest,
  context: RequestContext,
): Promise<DescribeGroupsResponse> {
  const groups = await describeInSlices(services.clock, request.groups, {
    keyOf: (groupId) => groupId,
    describe: (groupId) => describe(services, context, groupId),
  });
  if (!request.includeAuthorizedOperations) return { groups };
  const withOperations = (group: GroupDescription): GroupDescription =>
    group.errorCode === errors.NONE.code
      ? withAuthorizedOperations(services, context, group)
      : group;
  return { groups: groups.map(withOperations) };
}

async function describe(
  services: GroupListServices,
  context: RequestContext,
  groupId: string,
): Promise<GroupDescription> {
  try {
    authorizeGroup(services, context, { operation: "Describe", groupId });
    const group = await services.groups.query(groupId, { type: "describeGroup", groupId });
    if (group.groupState !== "Dead") return group;
    if (context.version < NOT_FOUND_SINCE) return { ...group, errorMessage: null };
    return { ...group, errorCode: errors.GROUP_ID_NOT_FOUND.code };
  } catch (error) {
    if (error instanceof Refusal) return refused(groupId, error.error);
    throw error;
  }
}

function refused(groupId: string, error: ErrorName): GroupDescription {
  const errorCode = errors[error].code;
  return { errorCode, groupId, groupState: "", protocolType: "", protocolData: "", members: [] };
}
