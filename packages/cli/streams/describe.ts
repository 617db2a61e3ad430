// streams-groups --describe: the lag, the members or the state of each group.

import type { StreamsGroupDescription, StreamsAssignment } from "@odradek/client";
import { lagCell } from "../groups/describe_offsets.ts";
import { type Column, NONE, printTable, type TableRow } from "../groups/table.ts";
import type { StreamsContext } from "./flags.ts";
import { lagsOf, type InputLag } from "./lag.ts";
import { selectedGroups } from "./list.ts";

interface Table {
  readonly columns: readonly Column[];
  readonly rows: readonly TableRow[];
}

export async function describeStreamsGroups(context: StreamsContext): Promise<void> {
  const { flags, terminal } = context;
  const groups = await selectedGroups(context);
  if (flags.json === true) {
    const documents = await Promise.all(groups.map((group) => jsonOf(context, group)));
    return terminal.print(JSON.stringify({ groups: documents }));
  }
  for (const group of groups) {
    if (group.state === "Empty") {
      terminal.remark(`Streams group '${group.groupId}' has no active members.`, "warning");
    }
    const { columns, rows } = await tableOf(context, group);
    if (rows.length > 0) printTable(terminal, columns, rows);
  }
}

async function jsonOf({ cluster, flags }: StreamsContext, described: StreamsGroupDescription) {
  const { groupId: group, state, members, coordinator, ...details } = described;
  if (flags.members === true) return { group, state, members };
  if (flags.state !== true) return { group, state, partitions: await lagsOf(cluster, described) };
  const { id, host, port } = coordinator;
  return { group, state, coordinator: { id, host, port }, members: members.length, ...details };
}

async function tableOf(context: StreamsContext, group: StreamsGroupDescription): Promise<Table> {
  const { members, state, verbose = false } = context.flags;
  if (members === true) return membersTable(group, verbose);
  if (state === true) return stateTable(group, verbose);
  return lagTable(group.groupId, await lagsOf(context.cluster, group), verbose);
}

/** Columns from their titles and minimum widths. Width 0 marks a last column without padding. */
function columnsOf(widths: Readonly<Record<string, number>>): Column[] {
  return Object.entries(widths).map(([title, width]) => ({ title, width, isRagged: width === 0 }));
}

function lagTable(groupId: string, lags: readonly InputLag[], verbose: boolean): Table {
  const columns = columnsOf({
    GROUP: 15,
    TOPIC: 15,
    PARTITION: 10,
    ...(verbose && { "CURRENT-OFFSET": 15, "LEADER-EPOCH": 15, "LOG-END-OFFSET": 15 }),
    "OFFSET-LAG": verbose ? 15 : 0,
  });
  const rows = lags.map(({ topic, partition, lag, ...one }): TableRow => {
    const offsets = verbose ? [one.currentOffset, one.leaderEpoch, one.logEndOffset] : [];
    return [groupId, topic, partition, ...offsets.map((value) => value ?? NONE), lagCell(lag)];
  });
  return { columns, rows };
}

function stateTable(group: StreamsGroupDescription, verbose: boolean): Table {
  const columns = columnsOf({
    GROUP: 15,
    "COORDINATOR (ID)": 25,
    ASSIGNOR: 15,
    STATE: 25,
    ...(verbose && { "GROUP-EPOCH": 15, "TARGET-ASSIGNMENT-EPOCH": 25 }),
    "#MEMBERS": 0,
  });
  const { host, port, id } = group.coordinator;
  const row = [
    group.groupId,
    `${host}:${port} (${id})`,
    group.assignor ?? "",
    group.state,
    ...(verbose ? [group.groupEpoch, group.targetAssignmentEpoch] : []),
    group.members.length,
  ];
  return { columns, rows: [row] };
}

function membersTable(group: StreamsGroupDescription, verbose: boolean): Table {
  const columns = columnsOf({
    GROUP: 15,
    ...(verbose && { "TARGET-ASSIGNMENT-EPOCH": 25, "TOPOLOGY-EPOCH": 14 }),
    MEMBER: 15,
    ...(verbose && { "MEMBER-PROTOCOL": 15, "MEMBER-EPOCH": 15 }),
    PROCESS: 15,
    "CLIENT-ID": 15,
    ASSIGNMENTS: 0,
  });
  const rows = group.members.map((member) => [
    group.groupId,
    ...(verbose ? [group.targetAssignmentEpoch, group.topologyEpoch ?? NONE] : []),
    member.memberId,
    ...(verbose ? [member.isClassic ? "classic" : "streams", member.memberEpoch] : []),
    member.processId,
    member.clientId,
    tasksText(member.assignment) + (verbose ? tasksText(member.targetAssignment, "TARGET-") : ""),
  ]);
  return { columns, rows };
}

/** `ACTIVE: 0:[0,1]; 1:[0]; STANDBY: 1:[1]; ` */
function tasksText(assignment: StreamsAssignment, prefix = ""): string {
  const { activeTasks: ACTIVE, standbyTasks: STANDBY, warmupTasks: WARMUP } = assignment;
  return Object.entries({ ACTIVE, STANDBY, WARMUP })
    .filter(([, tasks]) => tasks.length > 0)
    .map(([role, tasks]) => {
      const lists = tasks.map((one) => `${one.subtopologyId}:[${one.partitions.join(",")}]; `);
      return `${prefix}${role}: ${lists.join("")}`;
    })
    .join("");
}
