// CompleteSweeps: a broker has deleted the objects of some entries in the sweep ledger.

import { completedSweepRecords } from "@odradek/metadata/tiering/sweep_ledger";
import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { CompleteSweeps } from "@odradek/protocol/messages/odradek/complete_sweeps";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";
import { checkBrokerEpoch } from "../decide/register_broker.ts";

export function completeSweepsEndpoint(controller: Controller, hooks: Hooks): Endpoint {
  return endpoint(CompleteSweeps, {
    async handle({ brokerId, brokerEpoch, keys }, context) {
      if (!hooks.authorize(context, "ClusterAction", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      return await controller.decide((next) => {
        checkBrokerEpoch(next, brokerId, brokerEpoch);
        const records = completedSweepRecords(next, keys);
        return { records, reply: { errorCode: errors.NONE.code } };
      });
    },
    refuse: (_, { code: errorCode }) => ({ errorCode }),
  });
}
