// groups --describe --offsets: of each partition how far the group has read, how much is left, and
// who reads it.

import { byPartition, keyOf } from "@odradek/base";
import type { DescribedGroup, DescribedMember } from "@odradek/client";
import { type GroupPosition, lagAt, type PartitionLag } from "@odradek/operations/groups/lag";
import { readLogRanges } from "@odradek/operations/groups/log_offsets";
import type { GroupsContext } from "./flags.ts";
import { type Cell, type Column, NONE, printTable, type TableRow } from "./table.ts";

interface MemberPosition extends GroupPosition {
  readonly leaderEpoch?: number;
  readonly member: DescribedMember | undefined;
}

type Progress = MemberPosition & PartitionLag;

export async function describeOffsets(
  context: GroupsContext,
  groups: readonly DescribedGroup[],
): Promise<void> {
  const { terminal, flags: { verbose = false } } = context;
  for (const group of groups) {
    const rows = (await progressOf(context, group)).map((one) => rowOf(group, one, verbose));
    // Members that have nothing to read are told all the same.
    for (const member of group.members.filter(({ assignment }) => assignment.length === 0)) {
      const nothing = Array.from({ length: verbose ? 6 : 5 }, () => NONE);
      rows.push([group.groupId, ...nothing, ...memberCells(member)]);
    }
    if (rows.length === 0) continue;
    terminal.print("");
    printTable(terminal, columnsOf(verbose), rows);
  }
}

export async function offsetsJson(context: GroupsContext, groups: readonly DescribedGroup[]) {
  const told = await Promise.all(groups.map(async (group) => ({
    group: group.groupId,
    state: group.state,
    partitions: (await progressOf(context, group)).map((one) => ({
      topic: one.topic,
      partition: one.partition,
      leaderEpoch: one.leaderEpoch ?? null,
      currentOffset: one.offset,
      logEndOffset: one.endOffset,
      lag: one.offsetLag,
      consumerId: one.member?.memberId ?? null,
      host: one.member?.host ?? null,
      clientId: one.member?.clientId ?? null,
    })),
  })));
  return { groups: told };
}

/** By topic and partition. */
async function progressOf(
  { admin, cluster }: GroupsContext,
  { groupId, members }: DescribedGroup,
): Promise<Progress[]> {
  const byKey = new Map<string, MemberPosition>();
  for (const member of members) {
    for (const one of member.assignment) byKey.set(keyOf(one), { ...one, offset: null, member });
  }
  for (const one of await admin.listGroupOffsets(groupId)) {
    byKey.set(keyOf(one), { ...one, member: byKey.get(keyOf(one))?.member });
  }
  const all = [...byKey.values()].sort(byPartition);
  const ranges = await readLogRanges(cluster, all);
  return all.map((one) => lagAt(one, ranges));
}

function columnsOf(verbose: boolean): Column[] {
  return [
    { title: "GROUP", width: 15 },
    { title: "TOPIC", width: 15 },
    { title: "PARTITION", width: 10 },
    ...(verbose ? [{ title: "LEADER-EPOCH", width: 15 }] : []),
    { title: "CURRENT-OFFSET", width: 15 },
    { title: "LOG-END-OFFSET", width: 15 },
    { title: "LAG", width: 15 },
    { title: "CONSUMER-ID", width: 15 },
    { title: "HOST", width: 15 },
    { title: "CLIENT-ID", width: 0, isRagged: true },
  ];
}

function rowOf({ groupId }: DescribedGroup, one: Progress, verbose: boolean): TableRow {
  const { topic, partition, offset, leaderEpoch = -1, endOffset, member } = one;
  return [
    groupId,
    topic,
    partition,
    ...(verbose ? [leaderEpoch < 0 ? NONE : leaderEpoch] : []),
    offset ?? NONE,
    endOffset ?? NONE,
    lagCell(one.offsetLag),
    ...memberCells(member),
  ];
}

export function lagCell(lag: number | null): Cell {
  if (lag === null) return NONE;
  return lag > 0 ? { value: lag, look: "warning" } : lag;
}

function memberCells(member: DescribedMember | undefined): string[] {
  return [member?.memberId ?? NONE, member?.host ?? NONE, member?.clientId ?? NONE];
}
