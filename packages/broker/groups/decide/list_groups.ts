// ListGroups: the groups of all types, filtered by state and type.

import type { GroupListing, GroupQuery } from "../commands.ts";
import { typeOf } from "../group_types.ts";
import { inListingOrder } from "../listing_order.ts";
import type { GroupsState } from "../state.ts";

export function listGroups(
  { groups }: GroupsState,
  { states, types }: Extract<GroupQuery, { readonly type: "listGroups" }>,
): { readonly groups: readonly GroupListing[] } {
  // Kafka matches the state NotReady only by the filter `not_ready`.
  const wanted = states.map((state) => (state === "not_ready" ? "notready" : state));
  const listed = [...groups.values()]
    .filter(({ type }) => types.length === 0 || types.includes(type))
    .map((group) => {
      const { protocolType, state } = typeOf(group).overview(group);
      return { groupId: group.id, protocolType, groupState: state, groupType: group.type };
    })
    .filter(({ groupState }) => wanted.length === 0 || wanted.includes(groupState.toLowerCase()));
  return { groups: inListingOrder(listed, ({ groupId }) => groupId) };
}
