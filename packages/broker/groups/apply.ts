// Computes the next state from a record: on the leader, after a restart, and on the next leader.

import { safeInteger, ZERO_UUID } from "@odradek/base";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import type { Place } from "../coordinators/fold.ts";
import type { TransactionOutcome } from "../replica/writing/transaction_marker.ts";
import { emptyClassicGroup } from "./classic/group.ts";
import { CLASSIC_STORAGE } from "./classic/storage.ts";
import { CONSUMER_STORAGE } from "./consumer/storage.ts";
import type { GroupStorage } from "./group_storage.ts";
import { withLeftovers, withoutLeftover } from "./leftovers/leftovers.ts";
import type { StoredOffset } from "./offsets/offset_table.ts";
import {
  type GroupOffsets,
  withCommitted,
  withDecided,
  withoutOffset,
  withPending,
} from "./offsets/group_offsets.ts";
import { SHARE_STORAGE } from "./share/storage.ts";
import {
  type Group,
  type GroupOfType,
  groupOf,
  type GroupsState,
  offsetsOf,
  withGroup,
  withOffsets,
  withoutGroup,
} from "./state.ts";
import { STREAMS_STORAGE } from "./streams/storage.ts";

type RecordOf<Type> = Extract<GroupRecord, { readonly type: Type }>;

const STORAGE: {
  readonly [Type in Group["type"]]: Pick<GroupStorage<GroupOfType<Type>, never>, "tombstones">;
} = {
  classic: CLASSIC_STORAGE,
  consumer: CONSUMER_STORAGE,
  share: SHARE_STORAGE,
  streams: STREAMS_STORAGE,
};

/** The tombstones that delete a group of any type, without its offsets. */
export function tombstonesOf(group: Group): GroupRecord[] {
  const storage: Pick<GroupStorage<Group, never>, "tombstones"> = STORAGE[group.type];
  return storage.tombstones(group);
}

export function applyGroupRecord(
  state: GroupsState,
  record: GroupRecord,
  place: Place,
): GroupsState {
  switch (record.type) {
    case "GroupMetadata":
      return applyTypedRecord(state, CLASSIC_STORAGE, record);
    case "ConsumerGroupMetadata":
    case "ConsumerGroupPartitionMetadata":
    case "ConsumerGroupMemberMetadata":
    case "ConsumerGroupTargetAssignmentMetadata":
    case "ConsumerGroupTargetAssignmentMember":
    case "ConsumerGroupCurrentMemberAssignment":
    case "ConsumerGroupRegularExpression":
      return applyTypedRecord(state, CONSUMER_STORAGE, record);
    case "ShareGroupMetadata":
    case "ShareGroupMemberMetadata":
    case "ShareGroupTargetAssignmentMetadata":
    case "ShareGroupTargetAssignmentMember":
    case "ShareGroupCurrentMemberAssignment":
    case "ShareGroupStatePartitionMetadata":
      return applyTypedRecord(state, SHARE_STORAGE, record);
    case "StreamsGroupMetadata":
    case "StreamsGroupTopology":
    case "StreamsGroupMemberMetadata":
    case "StreamsGroupTargetAssignmentMetadata":
    case "StreamsGroupTargetAssignmentMember":
    case "StreamsGroupCurrentMemberAssignment":
      return applyTypedRecord(state, STREAMS_STORAGE, record);
    case "OffsetCommit":
      return applyOffset(state, record, place);
    case "LegacyOffsetCommit":
      return applyOffset(state, asOffsetCommit(record), place);
  }
}

/**
 * Applies a record of a group type. If the id belongs to another type, the later record wins, as in
 * Kafka: compaction during loading can remove the tombstones between the two, and older releases
 * did not write them. Only the tombstone of a classic group deletes a group of another type.
 */
function applyTypedRecord<G extends Group, R extends GroupRecord>(
  before: GroupsState,
  storage: GroupStorage<G, R>,
  record: R,
): GroupsState {
  const key: GroupRecord["key"] = record.key;
  const groupId = "groupId" in key ? key.groupId : key.group;
  let state = withoutLeftover(before, record);
  const known = groupOf(state, storage.type, groupId) as G | undefined;
  if (known === undefined && record.value === null && record.type !== "GroupMetadata") return state;
  const replaced = known === undefined ? state.groups.get(groupId) : undefined;
  if (replaced !== undefined) state = withLeftovers(state, groupId, tombstonesOf(replaced));
  const group = storage.apply(known, record);
  return group === undefined ? withoutGroup(state, groupId) : withGroup(state, group);
}

function asOffsetCommit({ key, value }: RecordOf<"LegacyOffsetCommit">): RecordOf<"OffsetCommit"> {
  const rest = { leaderEpoch: -1, expireTimestamp: -1n, topicId: ZERO_UUID, mirrorMark: null };
  return {
    type: "OffsetCommit",
    key,
    value: value === null ? null : { ...value, ...rest },
    version: value === null ? -1 : 0,
  };
}

function applyOffset(
  state: GroupsState,
  { key: { group, topic, partition }, value }: RecordOf<"OffsetCommit">,
  { offset: recordOffset, producerId, edit }: Place,
): GroupsState {
  const groupId = group;
  const offsets = offsetsOf(state, groupId);
  if (value === null) {
    return withOffsets(state, { groupId, offsets: withoutOffset(offsets, { topic, partition }) });
  }
  const plain: StoredOffset = {
    topic,
    partition,
    offset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    committedMs: safeInteger(value.commitTimestamp),
    expiresMs: safeInteger(value.expireTimestamp),
    topicId: value.topicId,
    recordOffset,
  };
  const one = value.mirrorMark ? { ...plain, mark: value.mirrorMark } : plain;
  // A commit without a group creates a simple classic group, which has no record.
  const known = state.groups.has(group)
    ? state
    : withGroup(state, emptyClassicGroup(group, one.committedMs), edit);
  if (producerId < 0) {
    const next = withCommitted(offsets, one, edit);
    return next === offsets ? known : withOffsets(known, { groupId, offsets: next }, edit);
  }
  const groups = new Set(known.transactions.get(producerId)).add(group);
  const transactions = new Map(known.transactions).set(producerId, groups);
  const all = withPending(offsets, producerId, one);
  return withOffsets({ ...known, transactions }, { groupId, offsets: all });
}

/** A transaction that has committed offsets here has ended. */
export function applyTransactionEnd(state: GroupsState, outcome: TransactionOutcome): GroupsState {
  const groups = state.transactions.get(outcome.producerId);
  if (groups === undefined) return state;
  const transactions = new Map(state.transactions);
  transactions.delete(outcome.producerId);
  let next: GroupsState = { ...state, transactions };
  for (const group of groups) {
    const offsets: GroupOffsets = withDecided(offsetsOf(next, group), outcome);
    next = withOffsets(next, { groupId: group, offsets });
  }
  return next;
}
