// The requests that nodes send to each other, with the oldest version that can express them. Kafka
// has all of these versions from 3.9 on.

import { type ApiName, apiByName } from "./apis.ts";
import type { VersionBounds } from "./schema/mod.ts";

export type NodeRole = "broker" | "controller";

type OldestVersions = Readonly<Partial<Record<ApiName, number>>>;

/** What every cluster needs, by the role of the receiver. */
const REQUIRED: Readonly<Record<NodeRole, OldestVersions>> = {
  broker: { Fetch: 15, ListOffsets: 6, WriteTxnMarkers: 1, AddPartitionsToTxn: 4 },
  controller: {
    Fetch: 15,
    FetchSnapshot: 1,
    Vote: 1,
    BeginQuorumEpoch: 1,
    EndQuorumEpoch: 1,
    // Older versions cannot contain a feature whose minimum level is 0.
    BrokerRegistration: 4,
    BrokerHeartbeat: 1,
    AlterPartition: 3,
    AllocateProducerIds: 0,
    Envelope: 0,
  },
};

const OLDEST: OldestVersions = {
  ...REQUIRED.broker,
  ...REQUIRED.controller,
  // Dead letters name their topic by id. They need share.version 2, and so Kafka 4.4.
  Produce: 13,
};

/** The oldest version of an API that a node may send to another. */
export function oldestNodeVersion(api: string): number {
  return OLDEST[api as ApiName] ?? 0;
}

/**
 * What a node lacks to share a cluster with this release, such as `Fetch 15`. `versions` is its
 * response to ApiVersions, by API key.
 */
export function missingNodeApis(
  role: NodeRole,
  versions: ReadonlyMap<number, VersionBounds>,
): string[] {
  return Object.entries(REQUIRED[role])
    .filter(([name, oldest]) => (versions.get(apiByName(name as ApiName).key)?.[1] ?? -1) < oldest)
    .map(([name, oldest]) => `${name} ${oldest}`);
}
