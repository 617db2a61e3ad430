// The overview: what is wrong, the load of the last hour, and the quorum.

import type { ComponentChild, VNode } from "preact";
import {
  badge,
  card,
  muted,
  nameLink,
  page,
  segmented,
  stats,
  status,
} from "../components/basics.ts";
import { Chart } from "../components/chart.ts";
import { meter, sparkline } from "../components/graphics.ts";
import { emptyState, loaded, unknownNotice } from "../components/states.ts";
import { activeSession, type OutputOf, useQuery } from "../lib/api.ts";
import { a, div, h, li, p, section, span, ul } from "../lib/dom.ts";
import { byteRate, count, duration, milliseconds, plural, rate } from "../lib/format.ts";
import { groupUrl, integerParam, setParams, topicUrl, useUrl } from "../lib/router.ts";
import { FindingsCard } from "./findings.ts";
import { firstRecordGuide } from "./topic_actions.ts";

type Summary = OutputOf<"overview.summary">;
type Points = OutputOf<"overview.history">["points"];

const CHART_POINTS_MAX = 240;
/** A voter that has not fetched for this long would start an election. */
const VOTER_SILENCE_MS = 2000;
const RANGES = [
  [5, "5 min"],
  [15, "15 min"],
  [60, "1 hour"],
] as const;

export function OverviewPage(): VNode {
  const summary = useQuery("overview.summary", {}, 2000);
  const isCurrent = summary.error === undefined;
  const isComplete = isCurrent && summary.data?.unknown.length === 0;
  return page(
    {
      title: "Overview",
      description: [
        "Cluster ",
        span("mono", activeSession().clusterId),
        h(LastBackup, {}),
        h(Mirrors, {}),
      ],
    },
    summary.data?.topics === 0 &&
      summary.data.unknown.length === 0 &&
      section("card", firstRecordGuide()),
    h(FindingsCard, {}),
    unknownNotice(summary.data),
    loaded(summary, (data) => totals(data, isCurrent)),
    h(History, {}),
    div(
      "columns three",
      card(
        { title: "Busiest topics" },
        loaded(summary, (data) => busiestTopics(data, isComplete)),
      ),
      card(
        { title: "Groups furthest behind" },
        loaded(summary, (data) => laggingGroups(data, isComplete)),
      ),
      h(Quorum, {}),
    ),
  );
}

function LastBackup(): VNode | null {
  const { data, error } = useQuery("overview.backup", {}, 15_000);
  if (error?.status === 403 || data?.state === "off") return null;
  if (error) return span("", " · ", status("The state of backups is unknown", "warning"));
  if (data === undefined) return null;
  const summary = status(data.summary, data.state === "ok" ? "good" : "warning");
  return span("", " · ", summary, data.problem === undefined ? null : ` · ${data.problem}`);
}

function Mirrors(): VNode | null {
  const { data, error } = useQuery("overview.mirrors", {}, 5000);
  if (error?.status === 403 || data?.links.length === 0) return null;
  if (error) return span("", " · ", status("The state of mirrors is unknown", "warning"));
  const lines = (data?.links ?? []).map(({ state, summary }) =>
    span("", " · ", status(summary, state === "ok" ? "good" : "warning")),
  );
  return span("", ...lines);
}

function totals(summary: Summary, isCurrent: boolean): VNode {
  const { brokers, liveBrokers, offline, underReplicated } = summary;
  const rates = isCurrent ? summary.rates : null;
  const down = brokers - liveBrokers;
  const unknown = status("Unknown", "warning");
  const isComplete = isCurrent && summary.unknown.every(({ subject }) => subject === "groups");
  const atLeast = summary.unknown.some(({ subject }) => subject === "topics") ? "≥ " : "";
  const allLive = isCurrent ? status("All live", "good") : unknown;
  const unhealthy = { href: "/topics?unhealthy=1&internal=1" };
  let replication = isComplete ? status("All in sync", "good") : unknown;
  if (underReplicated > 0)
    replication = a(unhealthy, status(`${count(underReplicated)} under-replicated`, "warning"));
  if (offline > 0) replication = a(unhealthy, status(`${count(offline)} offline`, "bad"));
  return stats([
    {
      label: "Brokers",
      value: count(brokers),
      note: down > 0 ? a({ href: "/brokers" }, status(`${down} down`, "bad")) : allLive,
    },
    {
      label: "Partitions, including internal",
      value: atLeast + count(summary.partitions),
      note: replication,
    },
    {
      label: "Topics",
      value: atLeast + count(summary.topics),
      note: summary.groups !== null && a({ href: "/groups" }, plural(summary.groups, "group")),
    },
    {
      label: "Records in",
      value: (rates && !isComplete ? "≥ " : "") + rate(rates?.recordsInRate),
      note: byteRate(rates?.bytesInRate),
    },
  ]);
}

/** Merges neighboring points: rates by their mean, and latencies by their maximum. */
function charts(points: Points) {
  const width = Math.ceil(points.length / CHART_POINTS_MAX);
  const groups = [
    ...Map.groupBy(points, ({ timeMs }) => Math.floor(timeMs / (5000 * width))).values(),
  ];
  const mean = (field: "bytesInRate" | "bytesOutRate") =>
    groups.map((some) => some.reduce((sum, one) => sum + one[field], 0) / some.length);
  const max = (field: "produceP50Ms" | "produceP99Ms") =>
    groups.map((some) => Math.max(...some.map((one) => one[field] ?? 0)) || null);
  const times = groups.map((some) => some.at(-1)?.timeMs ?? 0);
  const throughput = [
    { label: "Produced", values: mean("bytesInRate") },
    { label: "Consumed", values: mean("bytesOutRate") },
  ];
  const latency = [
    { label: "p99", values: max("produceP99Ms") },
    { label: "Median", values: max("produceP50Ms") },
  ];
  return {
    throughput: h(Chart, {
      title: "Throughput",
      times,
      series: throughput,
      format: byteRate,
      base: 1024,
    }),
    latency: h(Chart, { title: "Produce latency", times, series: latency, format: milliseconds }),
  };
}

function History(): VNode | null {
  const chosen = integerParam(useUrl(), "minutes");
  const minutes = RANGES.find(([one]) => one === chosen)?.[0] ?? 60;
  const query = useQuery("overview.history", { minutes }, 5000);
  // The findings need the same permissions, and already explain the denial.
  if (query.error?.status === 403) return null;
  const chart = (which: "throughput" | "latency"): VNode =>
    loaded(query, ({ points }) =>
      points.length < 2
        ? emptyState("overview", "Collecting samples", "Brokers take one every five seconds.")
        : charts(points)[which],
    );
  const range = segmented<number>("Time range", RANGES, [
    minutes,
    (value) => setParams({ minutes: value }),
  ]);
  return div(
    "columns",
    card({ title: "Throughput", aside: range }, chart("throughput")),
    card({ title: "Produce latency", aside: muted("Slowest broker") }, chart("latency")),
  );
}

function ranking(items: readonly ComponentChild[], none: string): VNode {
  return items.length === 0
    ? p("card-note", none)
    : ul(
        "ranking",
        items.map((item) => li("", item)),
      );
}

function busiestTopics({ busiestTopics: topics, rates }: Summary, isComplete: boolean): VNode {
  const most = topics[0]?.bytesInRate || 1;
  const items = topics.map(({ topic, bytesInRate }) => [
    nameLink(topic, topicUrl(topic)),
    meter((bytesInRate ?? 0) / most),
    span("amount", byteRate(bytesInRate)),
  ]);
  const none = isComplete
    ? "No topic is receiving records."
    : "Unknown: not all topics were measured.";
  return ranking(items, rates === null ? "Measuring…" : none);
}

function laggingGroups(summary: Summary, isComplete: boolean): VNode {
  const { laggingGroups: groups, groups: total, incompleteGroups } = summary;
  const items = groups.map(({ groupId, lagSeconds, trend }) => [
    nameLink(groupId, groupUrl(groupId)),
    sparkline(trend),
    span("amount", duration(lagSeconds)),
  ]);
  const isKnown = isComplete && incompleteGroups === 0;
  const none = isKnown ? "No group is behind." : "Unknown: not all lags were measured.";
  return ranking(items, total === null ? "Measuring…" : none);
}

function Quorum(): VNode {
  const query = useQuery("overview.quorum", {});
  const item = ({ id, isLeader, lag, silentMs }: OutputOf<"overview.quorum">["voters"][number]) => {
    const isSilent = !isLeader && (silentMs === null || silentMs > VOTER_SILENCE_MS);
    const state = isSilent
      ? status("Not fetching", "bad")
      : status(lag ? `${count(lag)} behind` : "In sync", "good");
    return [
      span("name", `Node ${id}`),
      isLeader && badge("Leader", "accent"),
      span("amount", query.error ? status("Unknown", "warning") : state),
    ];
  };
  const aside = query.data && muted(`Epoch ${query.data.leaderEpoch}`);
  return card(
    { title: "Controller quorum", aside },
    loaded(query, ({ voters }) => ranking(voters.map(item), "No voters")),
  );
}
