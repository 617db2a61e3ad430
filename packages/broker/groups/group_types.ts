// The group types that this broker serves.

import { CLASSIC_GROUPS } from "./classic/group_type.ts";
import { CONSUMER_GROUPS } from "./consumer/group_type.ts";
import type { GroupType } from "./group_type.ts";
import { SHARE_GROUP_TYPE } from "./share/group_type.ts";
import type { Group, GroupOfType } from "./state.ts";
import { STREAMS_GROUPS } from "./streams/group_type.ts";

const GROUP_TYPES: { readonly [Type in Group["type"]]: GroupType<GroupOfType<Type>> } = {
  classic: CLASSIC_GROUPS,
  consumer: CONSUMER_GROUPS,
  share: SHARE_GROUP_TYPE,
  streams: STREAMS_GROUPS,
};

/** The type of a group. Its methods must be called with that group. */
export function typeOf(group: Group): GroupType<Group> {
  return GROUP_TYPES[group.type];
}
