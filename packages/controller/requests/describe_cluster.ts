// DescribeCluster on a controller: the controllers, for tools that know no broker (KIP-919).

import { type ClusterImage, hasRecordType } from "@odradek/metadata";
import {
  CLUSTER,
  clusterOperationBits,
  type Endpoint,
  endpoint,
  type Hooks,
  OPERATIONS_NOT_ASKED,
} from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { Refusal } from "@odradek/protocol/refusal";

const BROKERS = 1;
const CONTROLLERS = 2;

export interface ClusterFacts {
  readonly clusterId: string;
  readonly image: () => ClusterImage;
  /** -1: none. */
  readonly leaderId: () => number;
}

export function describeClusterEndpoint(quorum: ClusterFacts, hooks: Hooks): Endpoint {
  return endpoint(DescribeCluster, {
    handle(request, context) {
      if (!hooks.authorize(context, "Alter", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      if (request.endpointType === BROKERS) {
        throw new Refusal("MISMATCHED_ENDPOINT_TYPE", "This is a controller, not a broker");
      }
      if (request.endpointType !== CONTROLLERS) throw new Refusal("UNSUPPORTED_ENDPOINT_TYPE");
      checkRegistrations(quorum.image());
      const { listener } = context.connection;
      return {
        errorCode: errors.NONE.code,
        endpointType: CONTROLLERS,
        clusterId: quorum.clusterId,
        controllerId: quorum.leaderId(),
        brokers: [...quorum.image().controllers.values()].flatMap(({ id, endpoints }) =>
          endpoints.filter(({ name }) => name === listener)
            .map(({ host, port }) => ({ brokerId: id, host, port, isFenced: false }))
        ),
        clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
          ? clusterOperationBits(hooks, context)
          : OPERATIONS_NOT_ASKED,
      };
    },
    refuse: (_, { code, message }) => ({
      errorCode: code,
      errorMessage: message,
      clusterId: "",
      brokers: [],
    }),
  });
}

/** An image without features is still loading, and clients retry on its empty list. */
function checkRegistrations(image: ClusterImage): void {
  if (image.features.size === 0 || hasRecordType(image, "RegisterControllerRecord")) return;
  throw new Refusal(
    "UNSUPPORTED_VERSION",
    "Bootstrapping from controllers requires metadata.version >= 3.7-IV0: connect to a broker",
  );
}
