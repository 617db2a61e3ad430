// Which APIs and versions this listener serves, made from what is registered (KIP-35), and which
// features the cluster has (KIP-584). The one API that is answered in a version it does not have.

import { isOwnKey } from "@odradek/protocol/apis";
import { errors } from "@odradek/protocol/errors";
import {
  ApiVersions,
  type ApiVersionsRequest,
  type ApiVersionsResponse,
} from "@odradek/protocol/messages/api_versions";
import { Refusal } from "@odradek/protocol/refusal";
import type { VersionBounds } from "@odradek/protocol/schema/mod";
import { type Endpoint, endpoint } from "./endpoint.ts";

export interface ClusterFeatures {
  readonly supported: ReadonlyMap<string, { readonly min: number; readonly max: number }>;
  /** Finalized feature levels. */
  readonly finalized: ReadonlyMap<string, number>;
  /** The epoch of the metadata that the levels come from; -1 if not known yet. */
  readonly epoch: number;
}

/** The cluster and node that a client intends to reach (KIP-1242). */
export interface Identity {
  readonly clusterId: string;
  readonly nodeId: number;
}

const SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;
/** From here on clients can read a minimum of 0. */
const ZERO_MINIMUM_SINCE = 4;
const SOFTWARE_SINCE = 3;
const UNKNOWN_NODE = -1;

/**
 * `endpoints`: all endpoints of the listener, including this one once it is added. Without `self`,
 * the ids in a request are not checked.
 */
export function apiVersionsEndpoint(
  endpoints: () => readonly Endpoint[],
  features: () => ClusterFeatures,
  self?: Identity,
): Endpoint {
  return endpoint(ApiVersions, {
    unknownVersion: () => ({
      errorCode: errors.UNSUPPORTED_VERSION.code,
      apiKeys: [entry(ApiVersions.key, ApiVersions.versions)],
    }),
    handle(request, context) {
      if (context.version >= SOFTWARE_SINCE) {
        const { clientSoftwareName: name, clientSoftwareVersion: version } = request;
        if (!SOFTWARE.test(name) || !SOFTWARE.test(version)) throw new Refusal("INVALID_REQUEST");
        context.connection.software = { name, version };
      }
      checkIdentity(request, self);
      return {
        errorCode: errors.NONE.code,
        apiKeys: endpoints().filter(({ api }) => !isOwnKey(api.key))
          .map(({ api, advertised }) => entry(api.key, advertised))
          .sort((a, b) => a.apiKey - b.apiKey),
        ...featureFields(features(), context.version),
      };
    },
    refuse: (_, { code }) => ({ errorCode: code, apiKeys: [] }),
  });
}

/** Below version 5 neither is there. */
function checkIdentity(
  { clusterId, nodeId }: ApiVersionsRequest,
  self: Identity | undefined,
): void {
  if ((clusterId === null) !== (nodeId === UNKNOWN_NODE)) throw new Refusal("INVALID_REQUEST");
  if (clusterId === null || self === undefined) return;
  // An address may have gone to another cluster, or another node of this one.
  const isMeant = clusterId === self.clusterId && nodeId === self.nodeId;
  if (!isMeant) throw new Refusal("REBOOTSTRAP_REQUIRED");
}

function entry(apiKey: number, [minVersion, maxVersion]: VersionBounds) {
  return { apiKey, minVersion, maxVersion };
}

function featureFields(
  { supported, finalized, epoch }: ClusterFeatures,
  version: number,
): Partial<ApiVersionsResponse> {
  return {
    supportedFeatures: [...supported]
      .filter(([, { min }]) => min > 0 || version >= ZERO_MINIMUM_SINCE)
      .map(([name, { min, max }]) => ({ name, minVersion: min, maxVersion: max })),
    finalizedFeatures: [...finalized].map(([name, level]) => ({
      name,
      maxVersionLevel: level,
      minVersionLevel: level,
    })),
    finalizedFeaturesEpoch: BigInt(epoch),
  };
}
