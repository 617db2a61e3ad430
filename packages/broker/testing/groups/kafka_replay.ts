// Checks a log of `__consumer_offsets` against the rules by which Kafka loads consumer groups, and
// compacts one.

import { decodeGroupRecord, type GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { applyGroupRecord } from "../../groups/apply.ts";
import { encodeGroupRecord } from "../../groups/records.ts";
import { type GroupsState, NO_GROUPS } from "../../groups/state.ts";

/** Keeps the last record of each key below `cleanEnd`, and there drops tombstones if asked to. */
export function compacted(
  log: readonly GroupRecord[],
  cleanEnd: number,
  dropsTombstones: boolean,
): GroupRecord[] {
  const keys = log.map((record) => encodeGroupRecord(record).key.toHex());
  const last = new Map(keys.slice(0, cleanEnd).map((key, offset) => [key, offset]));
  return log.filter(({ value }, offset) => {
    if (offset >= cleanEnd) return true;
    return last.get(keys[offset] ?? "") === offset && (value !== null || !dropsTombstones);
  });
}

/** The state after the records, read back from their bytes. */
export function loadedFrom(log: readonly GroupRecord[]): GroupsState {
  return log.reduce((state, record, offset) => {
    const read = decodeGroupRecord(encodeGroupRecord(record)) as GroupRecord;
    return applyGroupRecord(state, read, { offset, producerId: -1 });
  }, NO_GROUPS);
}

/** The first reason for which Kafka would fail to load the uncompacted log of one group. */
export function kafkaReplayProblem(log: readonly GroupRecord[]): string | undefined {
  const live = new Map<string, GroupRecord>();
  for (const [offset, record] of log.entries()) {
    const problem = problemOf(record, [...live.values()]);
    if (problem !== undefined) return `${record.type} at offset ${offset}: ${problem}`;
    const key = `${record.type} ${JSON.stringify(record.key)}`;
    if (record.value === null) live.delete(key);
    else live.set(key, record);
  }
  return undefined;
}

function problemOf(record: GroupRecord, live: readonly GroupRecord[]): string | undefined {
  const isConsumer = ({ type }: GroupRecord): boolean => type.startsWith("ConsumerGroup");
  const memberOf = ({ key }: GroupRecord): unknown => "memberId" in key && key.memberId;
  const others = live.filter(({ type }) => type !== record.type);
  if (isConsumer(record) && others.some(({ type }) => type === "GroupMetadata")) {
    return "the id belongs to a classic group";
  }
  const isGroupEnd = record.type === "ConsumerGroupMetadata" && record.value === null;
  if ((isGroupEnd || record.type === "GroupMetadata") && others.some(isConsumer)) {
    return "the consumer group still has records";
  }
  if (record.type === "ConsumerGroupMemberMetadata" && record.value === null) {
    if (others.some((one) => memberOf(one) === memberOf(record))) return "the member has records";
  }
  const held = new Set(heldBy(record));
  const rivals = live.filter((one) => memberOf(one) !== memberOf(record));
  return rivals.flatMap(heldBy).some((one) => held.has(one)) ? "a second owner" : undefined;
}

function heldBy(record: GroupRecord): string[] {
  if (record.type !== "ConsumerGroupCurrentMemberAssignment" || record.value === null) return [];
  const { assignedPartitions, partitionsPendingRevocation } = record.value;
  return [...assignedPartitions, ...partitionsPendingRevocation].flatMap(
    ({ topicId, partitions }) => partitions.map((partition) => `${topicId} ${partition}`),
  );
}
