// The groups of one coordinator with their committed offsets, in few requests.

import { safeInteger } from "@odradek/base";
import { BrokerRefused, type Cluster, type ListedGroup } from "@odradek/client";
import { errors } from "@odradek/protocol/errors";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { kindOf, readPositions } from "./kinds.ts";
import type { GroupPosition } from "./lag.ts";
import { listGroupsAt } from "./listing.ts";

export interface CommittedGroup extends Omit<ListedGroup, "protocolType"> {
  /** Undefined if the coordinator has rejected the request. */
  readonly progress: readonly GroupPosition[] | undefined;
}

/** OffsetFetch takes several groups from version 8 on, and has only topic ids from version 10. */
const BATCHED_SINCE = 8;
const VERSION_MAX = 9;
const GROUPS_PER_REQUEST = 200;

/**
 * Throws Fault "network", and BrokerRefused if the broker cannot list its groups. Adds the groups
 * that the user may not describe to `denied`, and does not request the offsets of those in it.
 */
export async function groupsAt(
  cluster: Cluster,
  node: number,
  denied = new Set<string>(),
): Promise<CommittedGroup[]> {
  const link = await cluster.link({ node });
  const groups = (await listGroupsAt(cluster, node))
    // Kafka Connect and schema registries use groups only for membership.
    .filter(({ protocolType }) => ["", "consumer", "share", "streams"].includes(protocolType))
    .map(({ groupId, state, type }) => ({ groupId, state, type }));
  const isBatched = (link.versionOf(OffsetFetch, VERSION_MAX) ?? 0) >= BATCHED_SINCE;
  const progress = new Map<string, readonly GroupPosition[] | undefined>();
  const allowed = groups.filter(({ groupId }) => !denied.has(groupId));
  const batched = isBatched ? allowed.filter((one) => kindOf(one) !== "share") : [];
  for (let at = 0; at < batched.length; at += GROUPS_PER_REQUEST) {
    const some = batched.slice(at, at + GROUPS_PER_REQUEST);
    const request = { groups: some.map(({ groupId }) => ({ groupId, topics: null })) };
    const response = await link.ask(OffsetFetch, request, { versionMax: VERSION_MAX });
    for (const { groupId, errorCode, topics } of response.groups) {
      const offsets = topics.flatMap(({ name: topic, partitions }) =>
        partitions
          .filter((one) => one.errorCode === 0 && one.committedOffset >= 0n)
          .map((one) => ({
            topic,
            partition: one.partitionIndex,
            offset: safeInteger(one.committedOffset),
          })),
      );
      if (errorCode === errors.GROUP_AUTHORIZATION_FAILED.code) denied.add(groupId);
      progress.set(groupId, errorCode === 0 ? offsets : undefined);
    }
  }
  const single = allowed.filter(({ groupId }) => !progress.has(groupId));
  await Promise.all(
    single.map(async (group) => {
      try {
        progress.set(group.groupId, await readPositions(cluster.admin, group));
      } catch (error) {
        if (!(error instanceof BrokerRefused)) throw error;
        if (error.error === "GROUP_AUTHORIZATION_FAILED") denied.add(group.groupId);
      }
    }),
  );
  return groups.map((group) => ({ ...group, progress: progress.get(group.groupId) }));
}
