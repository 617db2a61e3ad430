// share-groups --delete: deletes empty groups with their state.

import { BrokerRefused, type Outcome } from "@odradek/client";
import { showDeletions } from "../groups/delete.ts";
import type { GroupsContext } from "../groups/flags.ts";
import { selectedShareIds } from "./list.ts";

/** Throws Failure if a group could not be deleted. */
export async function deleteShareGroups(context: GroupsContext): Promise<void> {
  const { admin } = context;
  const outcomes = new Map<string, Outcome<true>>();
  const shareIds: string[] = [];
  // DeleteGroups takes groups of any type.
  for (const [id, group] of await admin.describeShareGroups(await selectedShareIds(context))) {
    if (group instanceof BrokerRefused) outcomes.set(id, group);
    else shareIds.push(id);
  }
  for (const [id, outcome] of await admin.deleteGroups(shareIds)) outcomes.set(id, outcome);
  showDeletions(context, outcomes, "share");
}
