// The list of topics.

import type { VNode } from "preact";
import { action, badge, nameLink, page, paramToggle } from "../components/basics.ts";
import { heatStrip } from "../components/graphics.ts";
import { emptyState } from "../components/states.ts";
import { numberColumn, pagedList, type TableColumn, usePaging } from "../components/table.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { div } from "../lib/dom.ts";
import { byteRate, bytes, count, rate } from "../lib/format.ts";
import { topicUrl, useUrl } from "../lib/router.ts";
import { createTopic, firstRecordGuide } from "./topic_actions.ts";

type Row = OutputOf<"topics.list">["rows"][number];

export function topicBadges(row: Omit<Row, "heat">): VNode[] {
  const { offline, underReplicated, unknownPartitions, isInternal } = row;
  const health =
    offline > 0
      ? badge(`${count(offline)} offline`, "bad")
      : badge(`${count(underReplicated)} under-replicated`, "warning");
  return [
    ...(isInternal ? [badge("Internal")] : []),
    ...(row.isTiered ? [badge("Tiered")] : []),
    ...(row.tieringProblems.length > 0 ? [badge("Uploads stuck", "bad")] : []),
    ...(offline + underReplicated > 0 ? [health] : []),
    ...(unknownPartitions > 0 ? [badge(`${count(unknownPartitions)} unknown`, "warning")] : []),
  ];
}

const COLUMNS: readonly TableColumn<Row>[] = [
  {
    title: "Topic",
    sort: "topic",
    class: "fill whole",
    cell: (row) => div("row tight", nameLink(row.topic, topicUrl(row.topic)), topicBadges(row)),
  },
  { title: "Load by partition", class: "wide", cell: ({ heat }) => heatStrip(heat) },
  numberColumn("Partitions", "partitions", { isWide: true }),
  numberColumn("Replicas", "replicationFactor", { isWide: true }),
  numberColumn("Records in", "recordsInRate", { format: rate }),
  numberColumn("Bytes in", "bytesInRate", { format: byteRate, isWide: true }),
];
const SIZE = [numberColumn<Row>("Size", "sizeBytes", { format: bytes })];
const TIERED_SIZES: readonly TableColumn<Row>[] = [
  numberColumn("Local size", "sizeBytes", { format: bytes }),
  numberColumn("Remote size", "remoteBytes", { format: bytes, isWide: true }),
];

export function TopicsPage(): VNode {
  const paging = usePaging("topic");
  const { searchParams } = useUrl();
  const [withInternal, onlyUnhealthy] = [
    searchParams.has("internal"),
    searchParams.has("unhealthy"),
  ];
  const query = useQuery("topics.list", { ...paging, withInternal, onlyUnhealthy });
  const hasTiered = query.data?.rows.some(({ isTiered }) => isTiered);
  return page(
    {
      title: "Topics",
      description:
        "A stronger color marks a busier partition. Gray cells show the sizes of an idle topic.",
      actions: action("Create topic", createTopic, { kind: "primary", icon: "plus" }),
    },
    pagedList(query, {
      label: "topics",
      paging,
      columns: [...COLUMNS, ...(hasTiered ? TIERED_SIZES : SIZE)],
      keyOf: ({ topic }) => topic,
      tools: div(
        "row",
        paramToggle("unhealthy", "Only unhealthy"),
        paramToggle("internal", "Internal topics"),
      ),
      empty: onlyUnhealthy
        ? emptyState("ok", `No ${withInternal ? "" : "application "}topic is unhealthy`)
        : firstRecordGuide(),
    }),
  );
}
