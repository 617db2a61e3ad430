// One group: its lag over time and by partition, its members, and the offset reset.

import type { ComponentChild, VNode } from "preact";
import {
  action,
  badge,
  card,
  clipped,
  muted,
  nameLink,
  page,
  stats,
} from "../components/basics.ts";
import { Chart } from "../components/chart.ts";
import { type FormValues, showForm } from "../components/dialog.ts";
import { fieldRow, numberField, selectField, textField } from "../components/fields.ts";
import { showPlan } from "../components/plan_dialog.ts";
import { emptyState, loaded } from "../components/states.ts";
import {
  actionsColumn,
  dataTable,
  numberColumn,
  pagedList,
  type TableColumn,
  usePaging,
} from "../components/table.ts";
import { call, type InputOf, type OutputOf, useQuery } from "../lib/api.ts";
import { div, h, p } from "../lib/dom.ts";
import { compact, count, duration, localIso, plural, rate, sentence } from "../lib/format.ts";
import { navigate, topicUrl, withParams } from "../lib/router.ts";
import { groupState, trendText } from "./groups.ts";
import { QueueJobs } from "./queue.ts";

type Described = OutputOf<"groups.describe">;
type OffsetRow = OutputOf<"groups.offsets">["rows"][number];
type ResetPlan = OutputOf<"groups.planReset">;

export function GroupPage({ groupId }: { readonly groupId: string }): VNode {
  const query = useQuery("groups.describe", { groupId });
  const { data } = query;
  const badges = data && [badge(sentence(data.type)), groupState(data.state)];
  const actions = data && [
    action("Delete", () => deleteGroup(groupId), { kind: "danger" }),
    action("Reset offsets", () => resetOffsets(data), { icon: "resend" }),
  ];
  return page(
    { title: groupId, parent: ["Groups", "/groups"], badges, actions },
    loaded(query, (group) => [
      group.type.toLowerCase() === "share" ? h(QueueJobs, { groupId }) : totals(group),
      div("columns", lagChart(group), members(group)),
      h(Offsets, { group }),
    ]),
  );
}

function totals(group: Described): VNode {
  return stats([
    { label: "Behind by", value: duration(group.lagSeconds), note: trendText(group) },
    {
      label: "Lag",
      value: count(group.lag),
      note: group.isComplete ? "Records" : "Records, at least",
    },
    { label: "Consumed", value: rate(group.consumeRate), note: "Committed records" },
    {
      label: "Members",
      value: count(group.memberCount),
      note: `Coordinator: broker ${group.coordinator}`,
    },
  ]);
}

function lagChart({ trend }: Described): VNode {
  const times = trend.map(([timeMs]) => timeMs);
  const series = [{ label: "Records", values: trend.map(([, lag]) => lag) }];
  return card(
    { title: "Lag", aside: muted("While the console is open") },
    trend.length < 2
      ? emptyState("overview", "Collecting samples")
      : h(Chart, { title: "Lag", times, series, format: compact }),
  );
}

function members({ members: rows, memberCount }: Described): VNode {
  const columns: TableColumn<Described["members"][number]>[] = [
    {
      title: "Client",
      cell: (row) =>
        div(
          { class: "stack", title: row.memberId },
          clipped(row.clientId),
          muted(row.host.replace(/^\//, "")),
        ),
    },
    {
      title: "Assignment",
      class: "fill",
      cell: ({ assignment }) => (assignment ? clipped(assignment) : muted("None")),
    },
  ];
  return card(
    { title: "Members", aside: memberCount > rows.length && muted(`First ${rows.length}`) },
    rows.length === 0
      ? emptyState("groups", "No members", "No consumer of this group is running.")
      : div("scrolling", dataTable(rows, { label: "members", columns })),
  );
}

function nextRecordLink({ topic, partition, offset }: OffsetRow): VNode {
  const position = { partition, order: "oldest", offset: offset ?? undefined };
  return nameLink(`${topic}-${partition}`, withParams(position, topicUrl(topic)));
}

function Offsets({ group }: { readonly group: Described }): VNode {
  const { groupId } = group;
  const paging = usePaging("-lag");
  return pagedList(useQuery("groups.offsets", { groupId, ...paging }), {
    label: "partitions",
    paging,
    empty: emptyState("topics", "No committed offsets"),
    columns: [
      { title: "Partition", sort: "topic", class: "fill", cell: nextRecordLink },
      numberColumn("Committed offset", "offset", { isWide: true }),
      numberColumn("End offset", "endOffset", { isWide: true }),
      numberColumn("Lag", "lag"),
      { title: "Behind by", class: "number", cell: ({ lagSeconds }) => duration(lagSeconds) },
      actionsColumn((row) => {
        const label = `Reset ${row.topic}-${row.partition}`;
        return action("Reset", () => resetOffsets(group, row), { kind: "quiet", label });
      }),
    ],
  });
}

function deleteGroup(groupId: string): void {
  showForm({
    title: "Delete group",
    description: `This deletes ${groupId} and its offsets. It must have no members.`,
    submitText: "Delete group",
    isDangerous: true,
    async submit() {
      await call("groups.delete", { groupId });
      navigate("/groups");
      return "Deleted the group";
    },
  });
}

const TARGETS = [
  ["earliest", "Earliest"],
  ["latest", "Latest"],
  ["time", "A time"],
  ["offset", "An offset"],
  ["shift", "Shift by records"],
] as const;

/** The reset of one row starts as a skip of its next record. */
function resetFields(
  { topics, type }: Described,
  values: FormValues | undefined,
  row?: OffsetRow,
): VNode {
  const initial = typeof row?.offset === "number" ? "shift" : "earliest";
  const to = values?.text("to") ?? initial;
  const names = new Set(topics.concat(row?.topic ?? []));
  const hourAgo = localIso(Math.floor(Date.now() / 3_600_000 - 1) * 3_600_000).slice(0, 19);
  const all = type === "streams" ? "All input topics" : "All topics";
  return fieldRow(
    selectField("topic", "Topic", { choices: [["", all], ...names], value: row?.topic }),
    Boolean(values?.text("topic") ?? row) &&
      numberField("partition", "Partition", { min: 0, placeholder: "All", value: row?.partition }),
    selectField("to", "Reset to", { choices: TARGETS, value: initial }),
    to === "time" &&
      textField("time", "Local time", { type: "datetime-local", required: true, value: hourAgo }),
    to === "offset" && numberField("offset", "Offset", { required: true, min: 0, value: 0 }),
    to === "shift" && numberField("shift", "Records", { required: true, value: row ? 1 : -100 }),
  );
}

function resetTable({ resets, total }: ResetPlan): ComponentChild {
  type Row = ResetPlan["resets"][number];
  const effect = ({ current, offset }: Row): ComponentChild => {
    if (current === null || current === offset) return muted(current === null ? "" : "Unchanged");
    const records = plural(Math.abs(offset - current), "record");
    return offset < current ? `Replays ${records}` : `Skips ${records}`;
  };
  const columns: TableColumn<Row>[] = [
    { title: "Partition", class: "fill", cell: (row) => clipped(`${row.topic}-${row.partition}`) },
    numberColumn("Current", "current"),
    numberColumn("New", "offset"),
    { title: "Effect", class: "number wide", cell: effect },
  ];
  return [
    total > 0 && div("card scrolling", dataTable(resets, { label: "new offsets", columns })),
    total > resets.length && p("muted", `Showing ${resets.length} of ${count(total)} partitions.`),
  ];
}

function resetOffsets(group: Described, row?: OffsetRow): void {
  const { groupId } = group;
  showPlan({
    title: "Reset offsets",
    description: `Choose where ${groupId} continues when its consumers start again.`,
    fields: (values: FormValues | undefined) => resetFields(group, values, row),
    executeText: "Reset offsets",
    isDangerous: true,
    details: resetTable,
    plan(values, signal) {
      const to = values.choice<InputOf<"groups.planReset">["to"]>("to");
      const value = to === "time" ? new Date(values.text("time")).getTime() : values.number(to);
      const topic = values.text("topic") || undefined;
      const partition = values.number("partition");
      return call("groups.planReset", { groupId, topic, partition, to, value }, signal);
    },
  });
}
