// What a node says of itself before anything else: which versions of each API it serves (KIP-35),
// and which features its cluster has (KIP-584).

import { VERSION } from "@odradek/base/version";
import { errorName } from "@odradek/protocol/errors";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import type { AnyApi, Response, VersionBounds } from "@odradek/protocol/schema/mod";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { Peer } from "../peer.ts";
import { PeerRefused } from "./peer_refused.ts";

/** The API versions and features that a node supports: its answer to ApiVersions. */
export interface NodeVersions {
  /** Lowest and highest version by API key. */
  readonly versions: ReadonlyMap<number, VersionBounds>;
  /** Levels of the features that the cluster has finalized (KIP-584). */
  readonly finalizedFeatures: ReadonlyMap<string, number>;
  /** Lowest and highest level that the node supports, by feature. */
  readonly supportedFeatures: ReadonlyMap<string, VersionBounds>;
  /** Metadata offset at which the finalized levels hold; -1: unknown. */
  readonly featuresEpoch: number;
}

/** The client's name and version, which it sends with ApiVersions (KIP-511). */
const SOFTWARE = { clientSoftwareName: "odradek", clientSoftwareVersion: VERSION };
/** Kafka 2.4 to 3.8 end at version 3, the first that has the features. Every node has 0. */
const API_VERSIONS_TRIED = [4, 3, 0];
/** The version of ApiVersions that adds the expected cluster id and node id (KIP-1242). */
export const IDS_SINCE = 5;

/**
 * Sends ApiVersions. A node that lacks the version of the request responds in version 0, which does
 * not decode, and an older version is then tried. Throws PeerRefused, and Fault "network".
 */
export async function askVersions(
  peer: Peer,
  timeoutMs: number,
  ids?: { readonly clusterId: string; readonly nodeId: number },
): Promise<NodeVersions> {
  const body = { ...SOFTWARE, ...ids };
  const ask = ([version = 0, ...older]: readonly number[]): Promise<Response<typeof ApiVersions>> =>
    peer.ask(ApiVersions, { version, body }, { timeoutMs }).catch((error: unknown) => {
      if (error instanceof Malformed && older.length > 0) return ask(older);
      throw error;
    });
  const answer = await ask(ids ? [IDS_SINCE, ...API_VERSIONS_TRIED] : API_VERSIONS_TRIED);
  if (answer.errorCode !== 0) throw new PeerRefused(errorName(answer.errorCode));
  return {
    versions: new Map(
      answer.apiKeys.map((one) => [one.apiKey, [one.minVersion, one.maxVersion] as const]),
    ),
    supportedFeatures: new Map(
      answer.supportedFeatures.map((one) => [one.name, [one.minVersion, one.maxVersion]]),
    ),
    featuresEpoch: Number(answer.finalizedFeaturesEpoch),
    finalizedFeatures: new Map(
      answer.finalizedFeatures.map((one) => [one.name, one.maxVersionLevel]),
    ),
  };
}

/** The highest version of an API that both sides support; undefined: there is none. */
export function commonVersion(
  { versions }: Pick<NodeVersions, "versions">,
  api: AnyApi,
  versionMax = Number.POSITIVE_INFINITY,
): number | undefined {
  const offered = versions.get(api.key);
  if (offered === undefined) return undefined;
  const version = Math.min(offered[1], api.versions[1], versionMax);
  return version < Math.max(offered[0], api.versions[0]) ? undefined : version;
}
