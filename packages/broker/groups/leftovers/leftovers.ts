// The keys of the records that a group left in the log when a group of another type took its id.

import type { PersistentMap } from "@odradek/metadata";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";

type ClassicType = "GroupMetadata" | "OffsetCommit" | "LegacyOffsetCommit";
type LeftoverRecord = Exclude<GroupRecord, { readonly type: ClassicType }>;

/** A tombstone for each key that may have a value in the log, by record type and key. */
export type Leftovers = ReadonlyMap<string, LeftoverRecord>;

/** The part of the coordinator's state that this file changes. */
interface State {
  readonly leftovers: PersistentMap<Leftovers>;
}

/** The state after a group was replaced. Its keys are given as its tombstones. */
export function withLeftovers<S extends State>(
  state: S,
  groupId: string,
  tombstones: readonly GroupRecord[],
): S {
  const keys = new Map(state.leftovers.get(groupId));
  for (const one of tombstones) if (canBeLeftOver(one)) keys.set(nameOf(one), one);
  return keys.size === 0 ? state : { ...state, leftovers: state.leftovers.with(groupId, keys) };
}

/** The state after a record, which supersedes a leftover with its key. */
export function withoutLeftover<S extends State>(state: S, record: GroupRecord): S {
  if (!canBeLeftOver(record)) return state;
  const { groupId } = record.key;
  const known = state.leftovers.get(groupId);
  if (known?.has(nameOf(record)) !== true) return state;
  const keys = new Map(known);
  keys.delete(nameOf(record));
  const { leftovers } = state;
  return {
    ...state,
    leftovers: keys.size === 0 ? leftovers.without(groupId) : leftovers.with(groupId, keys),
  };
}

function canBeLeftOver(record: GroupRecord): record is LeftoverRecord {
  return "groupId" in record.key;
}

function nameOf({ type, key }: LeftoverRecord): string {
  return `${type} ${JSON.stringify(key)}`;
}

/**
 * The tombstones that delete leftovers. Kafka fails to load the partition if they are in another
 * order, or if one is missing because compaction has removed the value that it deletes.
 */
export function leftoverTombstones(groupId: string, leftovers: Leftovers): GroupRecord[] {
  return ["ConsumerGroup", "ShareGroup", "StreamsGroup"].flatMap((prefix) => {
    const live = [...leftovers.values()].filter(({ type }) => type.startsWith(prefix));
    if (live.length === 0) return [];
    const members = new Set(live.flatMap(({ key }) => ("memberId" in key ? [key.memberId] : [])));
    const tombstone = (suffix: string, key: object = { groupId }): GroupRecord =>
      ({ type: prefix + suffix, key, value: null, version: -1 }) as GroupRecord;
    const ofMembers = (suffix: string): GroupRecord[] =>
      [...members].map((memberId) => tombstone(suffix, { groupId, memberId }));
    const ifLive = (suffix: string): GroupRecord[] =>
      live.filter(({ type }) => type === prefix + suffix);
    return [
      ...ofMembers("CurrentMemberAssignment"),
      ...ofMembers("TargetAssignmentMember"),
      tombstone("TargetAssignmentMetadata"),
      ...ofMembers("MemberMetadata"),
      ...["RegularExpression", "PartitionMetadata", "StatePartitionMetadata"].flatMap(ifLive),
      tombstone("Metadata"),
      ...ifLive("Topology"),
    ];
  });
}
