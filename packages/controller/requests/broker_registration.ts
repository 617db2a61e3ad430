// BrokerRegistration: a broker process wants to belong to the cluster.

import type { NodeId } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type Hooks, type Logger } from "@odradek/network";
import { BrokerRegistration } from "@odradek/protocol/messages/broker_registration";
import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { Fencing } from "../sessions/fencing.ts";
import type { Controller } from "../controller.ts";
import { overriddenMinIsrText } from "../decide/cluster_min_isr.ts";
import { decideRegisterBroker } from "../decide/register_broker.ts";

export function brokerRegistrationEndpoint(
  controller: Controller,
  sessions: Fencing,
  { hooks, logger }: { readonly hooks: Hooks; readonly logger: Logger },
): Endpoint {
  return endpoint(BrokerRegistration, {
    async handle(request, context) {
      if (!hooks.authorize(context, "ClusterAction", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      const epoch = await controller.decide((next, given) =>
        decideRegisterBroker(next, request, { ...given, sessions })
      );
      sessions.heard({ id: request.brokerId as NodeId, epoch }, context);
      const overridden = overriddenMinIsrText(controller.image, request.brokerId as NodeId);
      if (overridden !== undefined) logger.warn(overridden);
      return { errorCode: errors.NONE.code, brokerEpoch: BigInt(epoch) };
    },
    refuse(_, { code: errorCode, error, message }) {
      // The response has no message, so the broker refers to this log before it exits.
      if (error === "INVALID_REGISTRATION" || error === "INVALID_CONFIG") logger.warn(message);
      return { errorCode, brokerEpoch: -1n };
    },
  });
}
