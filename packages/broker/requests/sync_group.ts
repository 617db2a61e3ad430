// SyncGroup: returns the assignment of a member in a new generation.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  SyncGroup,
  type SyncGroupRequest,
  type SyncGroupResponse,
} from "@odradek/protocol/messages/sync_group";
import { Refusal } from "@odradek/protocol/refusal";
import { syncRefused } from "../groups/classic/answers.ts";
import { authorizeGroup, checkGroupId, type GroupServices } from "./group_requests.ts";

/** From here on a member says which protocol it means (KIP-559). */
const PROTOCOL_SINCE = 5;

export function syncGroupEndpoint(services: GroupServices): Endpoint {
  return endpoint(SyncGroup, {
    handle: (request, context) => handleSyncGroup(services, request, context),
    refuse: (_, { error }) => syncRefused(error),
  });
}

async function handleSyncGroup(
  services: GroupServices,
  request: SyncGroupRequest,
  context: RequestContext,
): Promise<SyncGroupResponse> {
  const { groupId, protocolType, protocolName } = request;
  if (context.version >= PROTOCOL_SINCE && (protocolType === null || protocolName === null)) {
    throw new Refusal("INCONSISTENT_GROUP_PROTOCOL");
  }
  authorizeGroup(services, context, { operation: "Read", groupId });
  checkGroupId(groupId);
  // Copies: the request's bytes are the connection's.
  const assignments = request.assignments.map(({ memberId, assignment }) => ({
    memberId,
    assignment: assignment.slice(),
  }));
  // A follower's response waits for the leader's request.
  context.releaseRequest?.();
  try {
    const command = { type: "syncGroup", request: { ...request, assignments } } as const;
    return await services.groups.ask(groupId, command);
  } catch (error) {
    // Java's consumer throws this error from poll() (KAFKA-21468). A loading coordinator has lost
    // the rebalance in progress, so the member must join again anyway.
    const isLoading = error instanceof Refusal && error.error === "COORDINATOR_LOAD_IN_PROGRESS";
    if (isLoading) return syncRefused("REBALANCE_IN_PROGRESS");
    throw error;
  }
}
