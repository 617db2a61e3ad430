// ShareGroupHeartbeat: authorizes and validates the request for the group's coordinator.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  ShareGroupHeartbeat,
  type ShareGroupHeartbeatRequest,
  type ShareGroupHeartbeatResponse,
} from "@odradek/protocol/messages/share_group_heartbeat";
import { Refusal } from "@odradek/protocol/refusal";
import { JOIN_EPOCH, LEAVE_EPOCH } from "../groups/epochs/group.ts";
import { countCoordinator } from "./belonging.ts";
import { authorizeGroup, type GroupServices } from "./group_requests.ts";
import {
  authorizeSubscription,
  checkHeartbeatIds,
  checkProtocolEnabled,
  invalidRequest,
} from "./member_requests.ts";
import type { Services } from "./services.ts";

type HeartbeatServices = GroupServices & Pick<Services, "bounds" | "config" | "image" | "ownerOf">;

/** The length of a UUID with dashes. */
const MEMBER_ID_LENGTH_MAX = 36;

export function shareGroupHeartbeatEndpoint(services: HeartbeatServices): Endpoint {
  return endpoint(ShareGroupHeartbeat, {
    readsInPlace: true,
    handle: (request, context) => heartbeat(services, request, context),
    refuse: (_, { code, detail }): ShareGroupHeartbeatResponse => ({
      errorCode: code,
      errorMessage: detail ?? null,
      memberEpoch: 0,
      heartbeatIntervalMs: 0,
    }),
  });
}

async function heartbeat(
  services: HeartbeatServices,
  request: ShareGroupHeartbeatRequest,
  context: RequestContext,
): Promise<ShareGroupHeartbeatResponse> {
  const { groupId } = request;
  check(services, request, context);
  countCoordinator(services, context, groupId);
  try {
    return await services.groups.ask(groupId, {
      type: "shareHeartbeat",
      request,
      clientId: context.clientId ?? "",
      clientHost: `/${context.connection.clientAddress}`,
    });
  } catch (error) {
    if (error instanceof Refusal && error.error === "GROUP_MAX_SIZE_REACHED") {
      const message = `Rejected a member: ${error.message}`;
      services.bounds.met("group.share.max.size", message, { group: groupId });
    }
    throw error;
  }
}

/** Throws Refusal, with the errors in Kafka's order. */
function check(
  services: HeartbeatServices,
  request: ShareGroupHeartbeatRequest,
  context: RequestContext,
): void {
  const { groupId, memberId, memberEpoch, subscribedTopicNames: names } = request;
  checkProtocolEnabled(services, "share");
  authorizeGroup(services, context, { operation: "Read", groupId });
  if (memberId === "" || memberId.length > MEMBER_ID_LENGTH_MAX) {
    throw invalidRequest(
      `MemberId has ${memberId.length} characters: expected 1 to ${MEMBER_ID_LENGTH_MAX}`,
    );
  }
  authorizeSubscription(services, context, names ?? []);
  checkHeartbeatIds({ ...request, instanceId: null });
  if (memberEpoch < LEAVE_EPOCH) throw invalidRequest(`Invalid MemberEpoch ${memberEpoch}`);
  if (memberEpoch === JOIN_EPOCH && (names ?? []).length === 0) {
    throw invalidRequest("A join requires at least one topic in SubscribedTopicNames");
  }
}
