// share-groups --list, and the groups that --group and --all-groups select.

import type { GroupsContext } from "../groups/flags.ts";
import { groupsOfType, listGroupsOfType } from "../groups/list.ts";

const STATES = ["Stable", "Dead", "Empty"] as const;

export function listShareGroups(context: GroupsContext): Promise<void> {
  return listGroupsOfType(context, "Share", STATES);
}

/** Sorted and distinct. */
export async function selectedShareIds({ admin, flags }: GroupsContext): Promise<string[]> {
  const ids = flags.group ?? (await groupsOfType(admin, "Share")).map(({ groupId }) => groupId);
  return [...new Set(ids)].sort();
}
