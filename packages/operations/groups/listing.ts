// Lists the groups of the brokers that respond. `admin.listGroups` fails if one of them does not.

import type { Cluster, ListedGroup } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { ListGroups } from "@odradek/protocol/messages/list_groups";
import { COMMANDS, quoted } from "../commands.ts";
import { RESPONSE_TIMEOUT_MS } from "../snapshot/reachability.ts";
import { ifResponding } from "../snapshot/responding.ts";
import type { Unknown } from "../snapshot/unknown.ts";
import { nodeNames } from "../texts.ts";

export interface ReachableGroups {
  readonly groups: readonly ListedGroup[];
  readonly unknown: readonly Unknown[];
}

export async function listReachableGroups(cluster: Cluster): Promise<ReachableGroups> {
  const ids = (await cluster.persist(() => cluster.nodes())).map(({ id }) => id);
  const list = (id: number) =>
    cluster.persist(() => listGroupsAt(cluster, id), { timeoutMs: RESPONSE_TIMEOUT_MS });
  const byNode = await Promise.all(ids.map((id) => ifResponding(cluster, list(id))));
  return {
    groups: byNode.flatMap((some) => some ?? []),
    unknown: unlistedGroups(ids.filter((_, i) => byNode[i] === undefined)),
  };
}

export async function listGroupsAt(cluster: Cluster, node: number): Promise<ListedGroup[]> {
  const { errorCode, groups } = await cluster.ask({ node }, ListGroups, {});
  throwIfRefused(errorCode);
  return groups.map(({ groupId, protocolType, groupState, groupType }) => {
    return { groupId, protocolType, state: groupState, type: groupType };
  });
}

/** `ids` are the coordinators that did not list their groups. */
export function unlistedGroups(ids: readonly number[]): Unknown[] {
  const remedy = `Run ${quoted(COMMANDS.doctor())}`;
  const message = `The groups of ${nodeNames(ids)} could not be listed. ${remedy}`;
  return ids.length === 0 ? [] : [{ subject: "groups", cause: "response", names: [], message }];
}
