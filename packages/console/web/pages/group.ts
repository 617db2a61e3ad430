// One group: its lag over time and by partition, and its members.

import type { VNode } from "preact";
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
import { leaveWhenDone, showPlan } from "../components/plan_dialog.ts";
import { emptyState, loaded } from "../components/states.ts";
import {
  actionsColumn,
  dataTable,
  numberColumn,
  pagedList,
  type TableColumn,
  usePaging,
} from "../components/table.ts";
import { call, type OutputOf, useQuery } from "../lib/api.ts";
import { div, h, span } from "../lib/dom.ts";
import { compact, count, duration, rate, sentence } from "../lib/format.ts";
import { topicUrl, withParams } from "../lib/router.ts";
import { groupState, shownLag, trendText } from "./groups.ts";
import { resetOffsets } from "./offset_reset.ts";
import { QueueJobs } from "./queue.ts";

type Described = OutputOf<"groups.describe">;
type OffsetRow = OutputOf<"groups.offsets">["rows"][number];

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
      value: count(shownLag(group)),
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

function behindBy({ lag, lagSeconds }: OffsetRow): VNode | string {
  return (lag ?? 0) < 0 ? span("text-warning", "Beyond the log end") : duration(lagSeconds);
}

function Offsets({ group }: { readonly group: Described }): VNode {
  const { groupId } = group;
  const paging = usePaging("-lag");
  return pagedList(useQuery("groups.offsets", { groupId, ...paging }), {
    label: "partitions",
    paging,
    empty: emptyState(
      "topics",
      "No committed offsets",
      "Select Reset offsets to choose where the group starts.",
    ),
    columns: [
      { title: "Partition", sort: "topic", class: "fill", cell: nextRecordLink },
      numberColumn("Committed offset", "offset", { isWide: true }),
      numberColumn("End offset", "endOffset", { isWide: true }),
      numberColumn("Lag", "lag"),
      { title: "Behind by", class: "number", cell: behindBy },
      actionsColumn((row) => {
        const label = `Reset ${row.topic}-${row.partition}`;
        return action("Reset", () => resetOffsets(group, row), { kind: "quiet", label });
      }),
    ],
  });
}

function deleteGroup(groupId: string): void {
  showPlan({
    title: "Delete group",
    description: `This deletes ${groupId} and its offsets. It must have no members.`,
    executeText: "Delete group",
    isDangerous: true,
    afterwards: leaveWhenDone("/groups"),
    plan: (_, signal) => call("groups.planDeletion", { groupId }, signal),
  });
}
