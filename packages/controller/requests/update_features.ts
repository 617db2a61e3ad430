// UpdateFeatures: from brokers that hand it on, or from tools that ask the controller itself.

import { KRAFT_VERSION } from "@odradek/metadata";
import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { UpdateFeatures } from "@odradek/protocol/messages/update_features";
import { Refusal } from "@odradek/protocol/refusal";
import type { NodeId } from "@odradek/base";
import type { Controller } from "../controller.ts";
import { decideUpdateFeatures, featureUpdates } from "../decide/update_features.ts";
import type { ChangeableQuorum } from "./changeable_quorum.ts";

/** Until here the answer lists the features as well. */
const RESULTS_UNTIL = 1;

export function updateFeaturesEndpoint(
  controller: Controller,
  hooks: Hooks,
  { nodeId, quorum }: { readonly nodeId: NodeId; readonly quorum: ChangeableQuorum },
): Endpoint {
  return endpoint(UpdateFeatures, {
    async handle(request, context) {
      if (!hooks.authorize(context, "Alter", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      const updates = featureUpdates(request);
      const decide = (validateOnly: boolean): Promise<undefined> => {
        const command = { updates, validateOnly, nodeId, voters: quorum.voterIds() };
        return controller.decide((next, given) => decideUpdateFeatures(next, command, given));
      };
      const { kraftVersion } = controller.image;
      if (updates.some(({ feature, level }) => feature === KRAFT_VERSION && level > kraftVersion)) {
        // The conversion is irreversible, so all other updates are validated first.
        await decide(true);
        await quorum.upgrade(request.validateOnly);
      }
      await decide(request.validateOnly);
      const outcome = { errorCode: errors.NONE.code, errorMessage: null };
      if (context.version > RESULTS_UNTIL) return { ...outcome, results: [] };
      return { ...outcome, results: updates.map(({ feature }) => ({ feature, ...outcome })) };
    },
    refuse: (_, { code, message }) => ({ errorCode: code, errorMessage: message, results: [] }),
  });
}
