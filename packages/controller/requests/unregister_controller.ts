// UnregisterController: forwarded by brokers, or sent by tools to the controller itself.

import { nodeId } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { UnregisterController } from "@odradek/protocol/messages/unregister_controller";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";
import { decideUnregisterController } from "../decide/register_controller.ts";
import type { ChangeableQuorum } from "./changeable_quorum.ts";

export function unregisterControllerEndpoint(
  controller: Controller,
  quorum: ChangeableQuorum,
  hooks: Hooks,
): Endpoint {
  return endpoint(UnregisterController, {
    async handle({ controllerId }, context) {
      if (!hooks.authorize(context, "Alter", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      await controller.decide((next) =>
        decideUnregisterController(next, nodeId(controllerId), quorum.voterIds()),
      );
      return { errorCode: errors.NONE.code, errorMessage: null };
    },
    refuse: (_, { code, message }) => ({ errorCode: code, errorMessage: message }),
  });
}
