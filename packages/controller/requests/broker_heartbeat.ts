// BrokerHeartbeat: a broker says that it lives and what it wants to be.

import { type NodeId, safeInteger } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { BrokerHeartbeat } from "@odradek/protocol/messages/broker_heartbeat";
import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { Fencing } from "../sessions/fencing.ts";
import type { Controller } from "../controller.ts";
import { decideBrokerHeartbeat, steadyReply } from "../decide/broker_heartbeat.ts";

export function brokerHeartbeatEndpoint(
  controller: Controller,
  sessions: Fencing,
  hooks: Hooks,
): Endpoint {
  return endpoint(BrokerHeartbeat, {
    async handle(request, context) {
      if (!hooks.authorize(context, "ClusterAction", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      const key = { id: request.brokerId as NodeId, epoch: safeInteger(request.brokerEpoch) };
      const readEndOffset = safeInteger(request.currentMetadataOffset) + 1;
      const responded = sessions.arrived(key, context, readEndOffset);
      // A queued fencing must come first, or the broker would believe that it has a new session.
      const steady = sessions.isBeingFenced(key.id)
        ? undefined
        : controller.replyAtOnce((next) => steadyReply(next, request));
      const replying = steady ?? controller.decide((next, given) => {
        const fencedOffset = sessions.fencedOffset(key.id);
        return decideBrokerHeartbeat(next, request, { ...given, sessions, fencedOffset });
      });
      const reply = await replying.finally(responded);
      if (reply.shouldShutDown) sessions.left(key);
      if (request.wantShutDown) sessions.leaves(key);
      return { errorCode: errors.NONE.code, ...reply };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, shouldShutDown: false }),
  });
}
