// One topic: its records, partitions, groups and configuration.

import type { ComponentChild, VNode } from "preact";
import {
  action,
  card,
  muted,
  page,
  type StatTile,
  stats,
  status,
  tabs,
} from "../components/basics.ts";
import { Configs } from "../components/configs.ts";
import { heatStrip, replicaChips } from "../components/graphics.ts";
import { emptyState, loaded, notice } from "../components/states.ts";
import { numberColumn, pagedList, type TableColumn, usePaging } from "../components/table.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { a, div, h } from "../lib/dom.ts";
import {
  byteRate,
  bytes,
  compact,
  count,
  duration,
  plural,
  rate,
  sentence,
} from "../lib/format.ts";
import { topicUrl, withParams } from "../lib/router.ts";
import { Acls } from "./access.ts";
import { changeReplicationFactor } from "./broker_actions.ts";
import { GroupList } from "./groups.ts";
import { deleteRecords } from "./records/deletion.ts";
import { produceRecord } from "./records/produce.ts";
import { Records } from "./records/records.ts";
import { addPartitions, deleteTopic } from "./topic_actions.ts";
import { topicBadges } from "./topics.ts";

type Described = OutputOf<"topics.describe">;
type Retention = OutputOf<"topics.retention">;
type Row = OutputOf<"topics.partitions">["rows"][number];

const TONES = {
  "ok": "good",
  "under-replicated": "warning",
  "offline": "bad",
  "unknown": "warning",
} as const;

const REMOTE_COLUMNS: readonly TableColumn<Row>[] = [
  numberColumn("Remote size", "remoteBytes", { format: bytes, isWide: true }),
  numberColumn("Upload lag", "uploadLagBytes", { format: bytes, isWide: true }),
];

export function TopicPage({ topic, tab }: { readonly topic: string; readonly tab: string }): VNode {
  const query = useQuery("topics.describe", { topic });
  const { data } = query;
  const retention = useQuery("topics.retention", { topic }, 5000);
  const actions = data?.isReadOnly === false && [
    action("Delete topic", () => deleteTopic(topic), { kind: "danger" }),
    action("Delete records", () => deleteRecords(topic)),
    action("Produce", () => produceRecord(topic, data.partitions), {
      kind: "primary",
      icon: "send",
    }),
  ];
  const links = [
    ["Records", topicUrl(topic)],
    ["Partitions", topicUrl(topic, "partitions")],
    ["Groups", topicUrl(topic, "groups")],
    ["Configuration", topicUrl(topic, "configuration")],
    ["ACLs", topicUrl(topic, "acls")],
  ] as const;
  return page(
    { title: topic, parent: ["Topics", "/topics"], badges: data && topicBadges(data), actions },
    loaded(query, (described) => [
      described.isReadOnly &&
        muted("This topic holds the cluster's own state, so it is read-only."),
      described.tieringProblems.map(({ fault, remedy }) =>
        notice("error", `${sentence(fault)}. ${sentence(remedy)}.`),
      ),
      totals(described, retention.error ? undefined : retention.data),
      tabs("Topic", links),
      content(described, tab),
    ]),
  );
}

function retentionTile(retention: Retention | undefined): StatTile {
  const { cleanupPolicy, retentionMs: ms, retentionBytes: size } = retention ?? {};
  const label = "Retention";
  if (typeof ms !== "number" || typeof size !== "number") {
    return { label, value: "–", note: retention && "Needs DescribeConfigs" };
  }
  const note = `Policy: ${cleanupPolicy || "none"}`;
  if (!cleanupPolicy?.includes("delete")) {
    return { label, value: cleanupPolicy ? "Compacted" : "Unlimited", note };
  }
  const limit = size < 0 ? "" : `; ${bytes(size)} per partition`;
  const isTimed = ms >= 0 && Number.isSafeInteger(ms);
  const time = ms < 1000 ? `${ms} ms` : duration(ms / 1000);
  return {
    label,
    value: isTimed ? time : limit ? "By size" : "Unlimited",
    note: note + limit,
  };
}

function totals(topic: Described, retention: Retention | undefined): VNode {
  const { offsets } = retention ?? {};
  // Transaction markers and compacted records have offsets too.
  const records = (offsets ?? 0) < 1e7 ? count(offsets) : compact(offsets);
  return stats([
    { label: "Records", value: records, note: "At most, by offsets" },
    retentionTile(retention),
    {
      label: "Partitions",
      value: count(topic.partitions),
      note: `${plural(topic.replicationFactor, "replica")} each`,
    },
    ...(topic.isTiered ? [] : [{ label: "Size", ...localSize(topic) }]),
    {
      label: "Produced",
      value: byteRate(topic.bytesInRate),
      note: `${rate(topic.recordsInRate).replace("/s", " records/s")}`,
    },
    { label: "Consumed", value: byteRate(topic.bytesOutRate), note: "Including this console" },
    ...(topic.isTiered ? tierTiles(topic) : []),
  ]);
}

function localSize({ sizeBytes }: Described): Omit<StatTile, "label"> {
  return { value: bytes(sizeBytes), note: "Without replication" };
}

function tierTiles(topic: Described): StatTile[] {
  const { remoteBytes, uploadLagBytes, uploadLagSeconds } = topic;
  const due = uploadLagSeconds ? `Due for ${duration(uploadLagSeconds)}` : "In closed segments";
  return [
    { label: "Local size", ...localSize(topic) },
    { label: "Remote size", value: bytes(remoteBytes), note: "In the object store" },
    { label: "Upload lag", value: bytes(uploadLagBytes), note: due },
  ];
}

function content(described: Described, tab: string): ComponentChild {
  const { topic, partitions, isReadOnly } = described;
  if (tab === "partitions") return h(Partitions, described);
  if (tab === "groups") return h(GroupList, { topic });
  if (tab === "configuration") return h(Configs, { type: "topic", name: topic, isReadOnly });
  if (tab === "acls") return h(Acls, { topic });
  return h(Records, { topic, partitions, isReadOnly });
}

function partitionColumns({ topic, isTiered }: Described): TableColumn<Row>[] {
  const records = ({ partition }: Row): VNode =>
    a(
      { class: "name", href: withParams({ partition }, topicUrl(topic)) },
      `Partition ${partition}`,
    );
  return [
    { title: "Partition", sort: "partition", cell: records },
    {
      title: "State",
      sort: "health",
      class: "wide",
      cell: ({ health }) => status(health === "ok" ? "In sync" : sentence(health), TONES[health]),
    },
    { title: "Replicas", sort: "leader", class: "fill", cell: replicaChips },
    { title: "Start offset", class: "number wide", cell: (row) => count(row.startOffset) },
    { title: "End offset", class: "number wide", cell: (row) => count(row.endOffset) },
    numberColumn("Records in", "recordsInRate", { format: rate }),
    numberColumn(isTiered ? "Local size" : "Size", "sizeBytes", { format: bytes, isWide: true }),
    ...(isTiered ? REMOTE_COLUMNS : []),
  ];
}

function Partitions(described: Described): ComponentChild {
  const { topic, partitions, replicationFactor, heat, isReadOnly } = described;
  const paging = usePaging("partition");
  const query = useQuery("topics.partitions", { topic, ...paging });
  const aside = muted(heat.measure === "sizeBytes" ? "By size" : "By records per second");
  const axis = div(
    "heat-axis muted",
    div("", "Partition 0"),
    partitions > 1 && div("", count(partitions - 1)),
  );
  const tools = div(
    "row",
    action("Change replication factor", () => changeReplicationFactor(topic, replicationFactor)),
    !isReadOnly && action("Add partitions", () => addPartitions(topic, partitions)),
  );
  const empty = emptyState("topics", "No partitions");
  return [
    card({ title: "Load by partition", aside }, div("card-body", heatStrip(heat, true), axis)),
    pagedList(query, {
      label: "partitions",
      paging,
      columns: partitionColumns(described),
      tools,
      empty,
    }),
  ];
}
