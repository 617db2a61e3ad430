// share-groups --describe: the offsets, the members or the state of each group.

import { byPartition, type TopicPartition } from "@odradek/base";
import {
  type DescribedShareMember,
  type ShareGroupDescription,
  type SharePartitionOffset,
  unwrap,
} from "@odradek/client";
import { placeName } from "@odradek/operations/texts";
import { Failure } from "../failure.ts";
import type { GroupsContext } from "../groups/flags.ts";
import { type Cell, NONE, printTable } from "../groups/table.ts";
import { selectedShareIds } from "./list.ts";

/** A column's title, its minimum width, and its value in a row. */
type ShareColumn<Row> = readonly [title: string, width: number, cell: (row: Row) => Cell | null];

const VERBOSE_TITLES = ["LEADER-EPOCH", "MEMBER-EPOCH", "GROUP-EPOCH", "ASSIGNMENT-EPOCH"];

const OFFSET_COLUMNS: readonly ShareColumn<SharePartitionOffset>[] = [
  ["TOPIC", 15, ({ topic }) => topic],
  ["PARTITION", 10, ({ partition }) => partition],
  ["LEADER-EPOCH", 13, ({ leaderEpoch }) => leaderEpoch],
  ["START-OFFSET", 13, ({ startOffset }) => startOffset],
  ["LAG", 0, ({ lag }) => lag],
];

const MEMBER_COLUMNS: readonly ShareColumn<DescribedShareMember>[] = [
  ["CONSUMER-ID", 15, ({ memberId }) => memberId],
  ["HOST", 15, ({ host }) => host],
  ["CLIENT-ID", 15, ({ clientId }) => clientId],
  ["#PARTITIONS", 12, ({ assignment }) => assignment.length],
  ["MEMBER-EPOCH", 13, ({ memberEpoch }) => memberEpoch],
  ["ASSIGNMENT", 0, ({ assignment }) => assignmentText(assignment)],
];

const STATE_COLUMNS: readonly ShareColumn<ShareGroupDescription>[] = [
  ["COORDINATOR (ID)", 25, ({ coordinator: { host, port, id } }) => `${host}:${port}  (${id})`],
  ["STATE", 15, ({ state }) => state],
  ["GROUP-EPOCH", 12, ({ groupEpoch }) => groupEpoch],
  ["ASSIGNMENT-EPOCH", 17, ({ targetAssignmentEpoch }) => targetAssignmentEpoch],
  ["#MEMBERS", 0, ({ members }) => members.length],
];

/** Throws BrokerRefused if a group does not exist or is not a share group. */
export async function describeShareGroups(context: GroupsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const described = await admin.describeShareGroups(await selectedShareIds(context));
  const groups = [...described.values()].map((outcome) => unwrap(outcome));
  if (flags.members !== true && flags.state !== true) return describeOffsets(context, groups);
  if (flags.json === true) {
    const json = groups.map(flags.members === true ? membersJson : stateJson);
    return terminal.print(JSON.stringify({ groups: json }));
  }
  for (const group of groups) {
    const { groupId, state } = group;
    if (state === "Empty") {
      terminal.remark(["", `Share group '${groupId}' has no active members.`], "warning");
    }
    if (flags.state === true) print(context, STATE_COLUMNS, { groupId, rows: [group] });
    else print(context, MEMBER_COLUMNS, { groupId, rows: sortedMembers(group) });
  }
}

/** Throws Failure, after the output, if a partition could not be described. */
async function describeOffsets(
  context: GroupsContext,
  groups: readonly ShareGroupDescription[],
): Promise<void> {
  const { admin, flags, terminal } = context;
  const all: { groupId: string; rows: SharePartitionOffset[] }[] = [];
  for (const { groupId } of groups) {
    all.push({ groupId, rows: (await admin.listShareGroupOffsets(groupId)).sort(byPartition) });
  }
  if (flags.json === true) {
    const json = all.map(({ groupId: group, rows }) => ({
      group,
      offsets: rows.map((one) => ({ ...one, error: one.error?.error ?? null })),
    }));
    terminal.print(JSON.stringify({ groups: json }));
  }
  for (const table of flags.json === true ? [] : all) {
    if (table.rows.length > 0) print(context, OFFSET_COLUMNS, table);
    else terminal.print(["", `Share group '${table.groupId}' has no offset information.`]);
  }
  const errors = all.flatMap(({ groupId, rows }) =>
    rows.flatMap((one) =>
      one.error
        ? [`Cannot describe ${placeName(one)} of group ${groupId}: ${one.error.message}`]
        : [],
    ),
  );
  if (errors.length > 0) throw new Failure(errors);
}

function print<Row>(
  { flags, terminal }: GroupsContext,
  all: readonly ShareColumn<Row>[],
  { groupId, rows }: { readonly groupId: string; readonly rows: readonly Row[] },
): void {
  if (rows.length === 0) return;
  const shown = all.filter(([title]) => flags.verbose === true || !VERBOSE_TITLES.includes(title));
  const columns = shown.map(([title, width]) => ({ title, width, isRagged: width === 0 }));
  terminal.print("");
  printTable(
    terminal,
    [{ title: "GROUP", width: 15 }, ...columns],
    rows.map((row) => [groupId, ...shown.map(([, , cell]) => cell(row) ?? NONE)]),
  );
}

function sortedMembers({ members }: ShareGroupDescription): DescribedShareMember[] {
  return members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1));
}

/** As in `jobs:0,1;mail:0`. */
function assignmentText(assignment: readonly TopicPartition[]): string {
  return [...Map.groupBy(assignment.toSorted(byPartition), ({ topic }) => topic)]
    .map(([topic, some]) => `${topic}:${some.map(({ partition }) => partition).join(",")}`)
    .join(";");
}

function membersJson(group: ShareGroupDescription): object {
  return { group: group.groupId, members: sortedMembers(group) };
}

function stateJson(group: ShareGroupDescription): object {
  const { groupId, coordinator, state, groupEpoch, targetAssignmentEpoch, members } = group;
  const { id, host, port } = coordinator;
  const epochs = { groupEpoch, targetAssignmentEpoch };
  return {
    group: groupId,
    coordinator: { id, host, port },
    state,
    members: members.length,
    ...epochs,
  };
}
