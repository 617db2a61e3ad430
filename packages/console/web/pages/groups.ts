// The list of groups, by default with those furthest behind in time first.

import type { VNode } from "preact";
import { badge, clipped, muted, nameLink, page, segmented, status } from "../components/basics.ts";
import { sparkline } from "../components/graphics.ts";
import { emptyState } from "../components/states.ts";
import { numberColumn, pagedList, type TableColumn, usePaging } from "../components/table.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { div, h, span } from "../lib/dom.ts";
import { count, duration, sentence } from "../lib/format.ts";
import { choiceParam, groupUrl, setParams, useUrl } from "../lib/router.ts";

type Row = OutputOf<"groups.list">["rows"][number];

const TYPES = ["classic", "consumer", "share", "streams"] as const;
/** Commits are seconds apart, so a smaller lag says nothing about a trend. */
const KEEPING_UP_SECONDS = 10;

export function groupState(state: string): VNode {
  if (state === "Stable") return status(state, "good");
  return status(
    state.replace(/(?<=[a-z])(?=[A-Z])/, " "),
    state === "Empty" ? "neutral" : "warning",
  );
}

type Lags = Omit<Row, "topics" | "topicCount">;

/** Negative if the group has offsets beyond the ends of logs, and no lag elsewhere. */
export function shownLag({ lag, offsetsBeyondEnd }: Lags): number | null {
  return lag === 0 && offsetsBeyondEnd > 0 ? -offsetsBeyondEnd : lag;
}

export function trendText(row: Lags): VNode {
  const { lag, lagSeconds, lagRate, consumeRate, catchUpSeconds } = row;
  if (row.offsetsBeyondEnd > 0) return span("text-warning", "Offset beyond the log end");
  if (lag === 0) return muted(row.isComplete ? "Up to date" : "Unknown");
  if (lag !== null && row.state === "Empty") return muted("No members");
  if (lag === null || lagRate === null) return muted("");
  if ((lagSeconds ?? Infinity) < KEEPING_UP_SECONDS) return muted("Keeping up");
  if (catchUpSeconds !== null) return span("text-good", `Caught up in ${duration(catchUpSeconds)}`);
  if (lagRate > 0) return span("text-warning", "Falling behind");
  return muted(consumeRate ? "Steady" : "Not consuming");
}

function nameCell({ groupId, topics, topicCount }: Row): VNode {
  const more = topicCount > topics.length ? ` and ${topicCount - topics.length} more` : "";
  return div(
    "stack",
    nameLink(groupId, groupUrl(groupId)),
    clipped(topics.join(", ") + more, "muted small"),
  );
}

const COLUMNS: readonly TableColumn<Row>[] = [
  { title: "Group", sort: "groupId", class: "fill", cell: nameCell },
  { title: "Type", sort: "type", class: "wide", cell: ({ type }) => badge(sentence(type)) },
  { title: "State", sort: "state", class: "wide", cell: ({ state }) => groupState(state) },
  {
    ...numberColumn("Lag", "lag"),
    cell(row) {
      const lag = shownLag(row);
      return span(lag ? "" : "muted", lag !== null && !row.isComplete ? "≥ " : "", count(lag));
    },
  },
  numberColumn("Behind by", "lagSeconds", { format: duration }),
  {
    title: "Trend",
    sort: "lagRate",
    class: "wide",
    cell: (row) => div("trend", sparkline(row.trend), trendText(row)),
  },
];

export function GroupList({ topic }: { readonly topic?: string }): VNode {
  const paging = usePaging("-lagSeconds");
  const type = choiceParam(useUrl(), "type", TYPES);
  const query = useQuery("groups.list", { ...paging, type, topic });
  const choices = [
    [undefined, "All"] as const,
    ...TYPES.map((one) => [one, sentence(one)] as const),
  ];
  const select = (value: string | undefined) => setParams({ type: value, page: undefined });
  const none =
    topic === undefined
      ? "A group appears when its first consumer joins."
      : "No group has committed offsets in this topic.";
  return pagedList(query, {
    label: "groups",
    paging,
    columns: COLUMNS,
    keyOf: ({ groupId }) => groupId,
    tools: segmented<string | undefined>("Group type", choices, [type, select]),
    empty: emptyState("groups", type === undefined ? "No groups" : `No ${type} groups`, none),
  });
}

export function GroupsPage(): VNode {
  const description = "“Behind by” is the age of the oldest record that a group has not committed.";
  return page({ title: "Groups", description }, h(GroupList, {}));
}
