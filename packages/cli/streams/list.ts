// streams-groups --list, and the groups that --group and --all-groups select.

import { type StreamsGroupDescription, unwrap } from "@odradek/client";
import { groupsOfType, listGroupsOfType } from "../groups/list.ts";
import type { StreamsContext } from "./flags.ts";

const STATES = ["Empty", "NotReady", "Stable", "Assigning", "Reconciling", "Dead"] as const;

export function listStreamsGroups(context: StreamsContext): Promise<void> {
  return listGroupsOfType(context, "Streams", STATES);
}

export async function selectedIds({ admin, flags }: StreamsContext): Promise<string[]> {
  const ids = flags.group ?? (await groupsOfType(admin, "Streams")).map(({ groupId }) => groupId);
  return [...new Set(ids)];
}

/** Throws BrokerRefused if one of them does not exist or is not a streams group. */
export async function selectedGroups(context: StreamsContext): Promise<StreamsGroupDescription[]> {
  const described = await context.admin.describeStreamsGroups(await selectedIds(context));
  return [...described.values()].map((outcome) => unwrap(outcome));
}
