// Limits the versions that a broker advertises for the APIs that it forwards (KIP-590) to those of
// the active controller, which may run an older release.

import type { Endpoint } from "@odradek/network";
import type { ApiName } from "@odradek/protocol/apis";
import type { VersionBounds } from "@odradek/protocol/schema/mod";

const FORWARDED: ReadonlySet<string> = new Set<ApiName>([
  "AddRaftVoter",
  "AlterClientQuotas",
  "AlterConfigs",
  "AlterPartitionReassignments",
  "AlterUserScramCredentials",
  "CreateAcls",
  "CreateDelegationToken",
  "CreatePartitions",
  "CreateTopics",
  "DeleteAcls",
  "DeleteTopics",
  "DescribeQuorum",
  "ElectLeaders",
  "ExpireDelegationToken",
  "IncrementalAlterConfigs",
  "ListPartitionReassignments",
  "RemoveRaftVoter",
  "RenewDelegationToken",
  "UnregisterBroker",
  "UnregisterController",
  "UpdateFeatures",
]);

/** `controller`: its versions by API key; undefined if they are not known yet. */
export function advertisedEndpoints(
  endpoints: readonly Endpoint[],
  controller: ReadonlyMap<number, VersionBounds> | undefined,
): readonly Endpoint[] {
  if (controller === undefined) return endpoints;
  return endpoints.flatMap((one): Endpoint[] => {
    if (!FORWARDED.has(one.api.name)) return [one];
    const [oldest, newest] = controller.get(one.api.key) ?? [0, -1];
    const min = Math.max(one.advertised[0], oldest);
    const max = Math.min(one.advertised[1], newest);
    return min <= max ? [{ ...one, advertised: [min, max] }] : [];
  });
}
