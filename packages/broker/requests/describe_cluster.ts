// DescribeCluster: the brokers, without topics (KIP-700).

import {
  clusterOperationBits,
  type Endpoint,
  endpoint,
  OPERATIONS_NOT_ASKED,
  type RequestContext,
} from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  DescribeCluster,
  type DescribeClusterRequest,
  type DescribeClusterResponse,
} from "@odradek/protocol/messages/describe_cluster";
import { Refusal } from "@odradek/protocol/refusal";
import { endpointOf, liveNodes } from "./nodes.ts";
import type { Services } from "./services.ts";

type DescribeClusterServices = Pick<Services, "image" | "hooks" | "clusterId" | "random">;

const BROKERS = 1;
const CONTROLLERS = 2;

export function describeClusterEndpoint(services: DescribeClusterServices): Endpoint {
  return endpoint(DescribeCluster, {
    handle: (request, context) => handleDescribeCluster(services, request, context),
    refuse: (_, { code, message }) => ({
      errorCode: code,
      errorMessage: message,
      clusterId: "",
      brokers: [],
    }),
  });
}

function handleDescribeCluster(
  services: DescribeClusterServices,
  request: DescribeClusterRequest,
  context: RequestContext,
): DescribeClusterResponse {
  checkEndpointType(request.endpointType);
  const image = services.image();
  const { connection } = context;
  const live = liveNodes(image, connection);
  const brokers = request.includeFencedBrokers
    ? [...image.brokers.values()].flatMap((broker) => {
      const node = endpointOf(broker, connection);
      return node === undefined ? [] : [{ ...node, isFenced: broker.isFenced }];
    })
    : live.map((node) => ({ ...node, isFenced: false }));
  return {
    errorCode: errors.NONE.code,
    endpointType: request.endpointType,
    clusterId: services.clusterId,
    controllerId: live[services.random.below(Math.max(1, live.length))]?.nodeId ?? -1,
    brokers: brokers.map(({ nodeId, host, port, rack, isFenced }) => ({
      brokerId: nodeId,
      host,
      port,
      rack,
      isFenced,
    })),
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
      ? clusterOperationBits(services.hooks, context)
      : OPERATIONS_NOT_ASKED,
  };
}

function checkEndpointType(type: number): void {
  if (type === BROKERS) return;
  if (type === CONTROLLERS) {
    throw new Refusal("MISMATCHED_ENDPOINT_TYPE", "This is a broker, not a controller");
  }
  throw new Refusal("UNSUPPORTED_ENDPOINT_TYPE", `Unknown endpoint type ${type}`);
}
