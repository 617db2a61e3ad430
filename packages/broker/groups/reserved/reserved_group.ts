// Records of which only the keys are kept: those of a share group that Kafka wrote,
// which reserve its id, and those that a group of any type left behind when its id was taken over.

import type { PersistentMap } from "@odradek/metadata";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";

type ClassicType = "GroupMetadata" | "OffsetCommit" | "LegacyOffsetCommit";
type ReservedRecord = Exclude<GroupRecord, { readonly type: ClassicType }>;

export interface ReservedGroup {
  /** A tombstone for each key that has a value in the log, by record type and key. */
  readonly keys: ReadonlyMap<string, ReservedRecord>;
  /** A group of another type was written after these records, so they are only leftovers. */
  readonly isOverwritten: boolean;
}

/** The part of the coordinator's state that this file changes. */
interface State {
  readonly reserved: PersistentMap<ReservedGroup>;
}

export function applyReservedRecord<S extends State>(state: S, record: ReservedRecord): S {
  const { groupId } = record.key;
  const known = state.reserved.get(groupId);
  const name = nameOf(record);
  const isLive = record.value !== null;
  const isOverwritten = !isLive && known?.isOverwritten === true;
  const isSame = isLive === (known?.keys.has(name) ?? false);
  if (isSame && isOverwritten === (known?.isOverwritten ?? false)) return state;
  const keys = new Map(known?.keys);
  if (isLive) keys.set(name, { ...record, value: null, version: -1 });
  else keys.delete(name);
  const reserved =
    keys.size === 0
      ? state.reserved.without(groupId)
      : state.reserved.with(groupId, { keys, isOverwritten });
  return { ...state, reserved };
}

/**
 * The state after a group of another type has taken over an id. The keys of the replaced group,
 * given as its tombstones, and those that reserved the id may still have values in the log.
 */
export function withLeftovers<S extends State>(
  state: S,
  groupId: string,
  tombstones: readonly GroupRecord[],
): S {
  const keys = new Map(state.reserved.get(groupId)?.keys);
  for (const one of tombstones) if (isReservable(one)) keys.set(nameOf(one), one);
  if (keys.size === 0) return state;
  return { ...state, reserved: state.reserved.with(groupId, { keys, isOverwritten: true }) };
}

/** The state after a record of a served group type, which supersedes a leftover with its key. */
export function withoutLeftover<S extends State>(state: S, record: GroupRecord): S {
  if (!isReservable(record) || !state.reserved.has(record.key.groupId)) return state;
  return applyReservedRecord(state, { ...record, value: null });
}

function isReservable(record: GroupRecord): record is ReservedRecord {
  return "groupId" in record.key;
}

function nameOf({ type, key }: ReservedRecord): string {
  return `${type} ${JSON.stringify(key)}`;
}

export function hasRecordsOf({ keys }: ReservedGroup, typePrefix: string): boolean {
  return [...keys.values()].some(({ type }) => type.startsWith(typePrefix));
}

/**
 * The tombstones that delete the group. Kafka fails to load the partition if they are in another
 * order, or if one is missing because compaction has removed the value that it deletes.
 */
export function reservedTombstones(groupId: string, group: ReservedGroup): GroupRecord[] {
  return ["ConsumerGroup", "ShareGroup", "StreamsGroup"].flatMap((prefix) => {
    const live = [...group.keys.values()].filter(({ type }) => type.startsWith(prefix));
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
