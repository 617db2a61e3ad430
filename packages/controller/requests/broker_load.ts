// BrokerLoad: a broker reports its replicas' sizes and its free space for continuous balancing.

import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { BrokerLoad } from "@odradek/protocol/messages/odradek/broker_load";
import { Refusal } from "@odradek/protocol/refusal";
import type { ClusterBalancer } from "../balancer/balancer.ts";

export function brokerLoadEndpoint(
  balancer: Pick<ClusterBalancer, "reported">,
  hooks: Hooks,
): Endpoint {
  return endpoint(BrokerLoad, {
    handle(request, context) {
      if (!hooks.authorize(context, "ClusterAction", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      return { errorCode: 0, mayMove: balancer.reported(request) };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, mayMove: false }),
  });
}
