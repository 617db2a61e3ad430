// ConsumerGroupHeartbeat: authorizes and validates the request for the group's coordinator.

import { uuidFromBytes } from "@odradek/base";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  ConsumerGroupHeartbeat,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
} from "@odradek/protocol/messages/consumer_group_heartbeat";
import { Refusal } from "@odradek/protocol/refusal";
import { assignorName } from "../groups/assignors/mod.ts";
import { checkTopicPattern } from "../groups/assignors/topic_patterns.ts";
import { JOIN_EPOCH, STATIC_LEAVE_EPOCH } from "../groups/epochs/group.ts";
import { enabledAssignors } from "../groups/settings.ts";
import { countCoordinator } from "./belonging.ts";
import { authorizeGroup } from "./group_requests.ts";
import {
  authorizeSubscription,
  checkHeartbeatIds,
  checkProtocolEnabled,
  invalidRequest,
  reportFullConsumerGroup,
} from "./member_requests.ts";
import { PatternResolver, type PatternResolverServices } from "./pattern_resolver.ts";
import type { Services } from "./services.ts";

type HeartbeatServices = PatternResolverServices &
  Pick<Services, "bounds" | "config" | "ownerOf" | "random">;

/** From this version on, the client generates its member id (KIP-1082). */
const OWN_ID_SINCE = 1;

export function consumerGroupHeartbeatEndpoint(services: HeartbeatServices): Endpoint {
  const resolver = new PatternResolver(services);
  warnOfUnknownAssignors(services);
  return endpoint(ConsumerGroupHeartbeat, {
    readsInPlace: true,
    handle: (sent, context) => {
      const request = checked(services, sent, context);
      const { groupId } = request;
      return heartbeat(services, request, context).then(
        (response) => {
          const { patternsToResolve } = response;
          if (patternsToResolve) resolver.resolve(groupId, patternsToResolve, context);
          return response;
        },
        (error: unknown) => {
          reportFullConsumerGroup(services, groupId, error);
          throw error;
        },
      );
    },
    refuse: (_, { code, detail }): ConsumerGroupHeartbeatResponse => ({
      errorCode: code,
      errorMessage: detail ?? null,
      memberEpoch: 0,
      heartbeatIntervalMs: 0,
    }),
  });
}

/** Kafka loads assignors as Java classes, so a migrated configuration may name others. */
function warnOfUnknownAssignors({ config, logger }: HeartbeatServices): void {
  const unknown = config.value("group.consumer.assignors").filter((one) => !assignorName(one));
  if (unknown.length === 0) return;
  const enabled = enabledAssignors(config).join(", ");
  logger.warn(`Ignoring ${unknown.join(", ")} in group.consumer.assignors; using ${enabled}`);
}

/** Returns the request with a member id. Throws Refusal. */
function checked(
  services: HeartbeatServices,
  sent: ConsumerGroupHeartbeatRequest,
  context: RequestContext,
): ConsumerGroupHeartbeatRequest {
  checkProtocolEnabled(services, "consumer");
  authorizeGroup(services, context, { operation: "Read", groupId: sent.groupId });
  authorizeSubscription(services, context, sent.subscribedTopicNames ?? []);
  const needsId =
    context.version < OWN_ID_SINCE && sent.memberId === "" && sent.memberEpoch === JOIN_EPOCH;
  const request = needsId ? { ...sent, memberId: uuidFromBytes(services.random.bytes(16)) } : sent;
  checkHeartbeatIds(request);
  checkEpoch(request);
  const { serverAssignor, subscribedTopicRegex, memberEpoch } = request;
  if (serverAssignor !== null) checkAssignor(services, serverAssignor);
  if (subscribedTopicRegex && memberEpoch >= JOIN_EPOCH) checkTopicPattern(subscribedTopicRegex);
  return request;
}

function checkEpoch(request: ConsumerGroupHeartbeatRequest): void {
  const { memberEpoch } = request;
  if (memberEpoch < STATIC_LEAVE_EPOCH) throw invalidRequest(`Invalid MemberEpoch ${memberEpoch}`);
  if (memberEpoch === STATIC_LEAVE_EPOCH && request.instanceId === null) {
    throw invalidRequest("MemberEpoch -2 requires an InstanceId");
  }
  if (memberEpoch !== JOIN_EPOCH) return;
  if (request.rebalanceTimeoutMs === -1) throw invalidRequest("A join requires RebalanceTimeoutMs");
  if (request.topicPartitions?.length !== 0) {
    throw invalidRequest("A join requires an empty list of TopicPartitions");
  }
  if (request.subscribedTopicNames === null && request.subscribedTopicRegex === null) {
    throw invalidRequest("A join requires SubscribedTopicNames or SubscribedTopicRegex");
  }
}

function checkAssignor({ config }: HeartbeatServices, name: string): void {
  const enabled = enabledAssignors(config);
  if (enabled.includes(name)) return;
  throw new Refusal(
    "UNSUPPORTED_ASSIGNOR",
    `Assignor "${name}" is not in group.consumer.assignors: expected ${enabled.join(" or ")}`,
  );
}

function heartbeat(
  services: HeartbeatServices,
  request: ConsumerGroupHeartbeatRequest,
  context: RequestContext,
) {
  const { groupId } = request;
  countCoordinator(services, context, groupId);
  return services.groups.ask(groupId, {
    type: "consumerHeartbeat",
    request,
    clientId: context.clientId ?? "",
    clientHost: `/${context.connection.clientAddress}`,
  });
}
