// DeleteGroups: deletes groups without members, and their offsets or share state.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  DeleteGroups,
  type DeleteGroupsRequest,
  type DeleteGroupsResponse,
} from "@odradek/protocol/messages/delete_groups";
import { Refusal } from "@odradek/protocol/refusal";
import { authorizeGroup, type GroupListServices } from "./group_requests.ts";
import { mapInSlices } from "../calls/long_lists.ts";

export function deleteGroupsEndpoint(services: GroupListServices): Endpoint {
  return endpoint(DeleteGroups, {
    handle: (request, context) => handleDeleteGroups(services, request, context),
    refuse: ({ groupsNames }, { code }) => ({
      results: groupsNames.map((groupId) => ({ groupId, errorCode: code })),
    }),
  });
}

async function handleDeleteGroups(
  services: GroupListServices,
  { groupsNames }: DeleteGroupsRequest,
  context: RequestContext,
): Promise<DeleteGroupsResponse> {
  const names = [...new Set(groupsNames)];
  const results = await mapInSlices(services.clock, names, (id) => remove(services, context, id));
  return { results };
}

async function remove(services: GroupListServices, context: RequestContext, groupId: string) {
  try {
    authorizeGroup(services, context, { operation: "Delete", groupId });
    const reply = await services.groups.ask(groupId, { type: "deleteGroup", groupId });
    return { groupId, errorCode: reply.errorCode, errorMessage: reply.errorMessage ?? null };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { groupId, errorCode: error.code, errorMessage: error.detail ?? null };
  }
}
