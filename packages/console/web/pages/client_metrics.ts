// The metrics that clients push to the brokers (KIP-714). Clients choose every name on these pages.

import type { VNode } from "preact";
import { badge, clipped, muted, nameLink, page, stats } from "../components/basics.ts";
import { commandBlock } from "../components/code.ts";
import { emptyState, notice } from "../components/states.ts";
import { numberColumn, pagedList, type TableColumn, usePaging } from "../components/table.ts";
import { activeSession, type OutputOf, useQuery } from "../lib/api.ts";
import { div, span } from "../lib/dom.ts";
import { count, duration } from "../lib/format.ts";
import { withParams } from "../lib/router.ts";

type Instance = OutputOf<"clients.instances">["rows"][number];
type Metric = OutputOf<"clients.metrics">["rows"][number];

const LIST_PATH = "/clients/metrics";
const precise = new Intl.NumberFormat("en", { maximumSignificantDigits: 4 });

export function userCell({ principal, host }: Pick<Instance, "principal" | "host">): VNode {
  return div("stack", clipped(principal.replace(/^User:/, "")), clipped(host, "muted small"));
}

function badges({ ageMs, intervalMs, droppedCount }: Instance): (VNode | false)[] {
  return [
    ageMs > 2 * intervalMs && badge("Overdue", "warning"),
    droppedCount > 0 && badge(`${count(droppedCount)} dropped`, "warning"),
  ];
}

function instanceCell(row: Instance): VNode {
  const href = withParams({ id: row.instanceId, user: row.principal }, LIST_PATH);
  const name = div("row tight", nameLink(row.clientId || "No client id", href), badges(row));
  return div("stack", name, clipped(row.software, "muted small"));
}

const INSTANCE_COLUMNS: readonly TableColumn<Instance>[] = [
  { title: "Client", sort: "clientId", class: "fill", cell: instanceCell },
  { title: "Instance id", class: "wide", cell: (row) => span("mono muted", row.instanceId) },
  { title: "User", sort: "principal", class: "wide", cell: userCell },
  numberColumn("Series", "seriesCount"),
  {
    title: "Last push",
    sort: "ageMs",
    class: "number",
    cell: ({ ageMs }) => `${duration(ageMs / 1000)} ago`,
  },
];

export function ClientInstances(): VNode {
  const paging = usePaging("clientId");
  const empty = emptyState(
    "clients",
    "No client pushes metrics",
    "Java, librdkafka and franz-go clients push the metrics that you subscribe to. A running " +
      "client can take five minutes to notice a new subscription.",
    commandBlock(activeSession().commands.subscribeToMetrics),
  );
  const query = useQuery("clients.instances", paging, 5000);
  return pagedList(query, { label: "instances", paging, columns: INSTANCE_COLUMNS, empty });
}

const METRIC_COLUMNS: readonly TableColumn<Metric>[] = [
  {
    title: "Metric",
    sort: "name",
    class: "fill whole widest",
    cell: ({ name, labels }) => div("stack", clipped(name, "mono"), clipped(labels, "muted small")),
  },
  { title: "Type", sort: "type", class: "wide", cell: ({ type }) => muted(type) },
  {
    title: "Value",
    sort: "value",
    class: "number",
    cell: ({ value }) =>
      clipped(Math.abs(value) < 1000 ? precise.format(value) : count(Math.round(value))),
  },
];

export function InstancePage(props: { instanceId: string; principal: string | undefined }): VNode {
  const paging = usePaging("name");
  const query = useQuery("clients.metrics", { ...props, ...paging }, 5000);
  const { instance } = query.data ?? {};
  return page(
    {
      title: instance?.clientId || props.instanceId,
      parent: ["Client metrics", LIST_PATH],
      badges: instance && badges(instance),
      description:
        instance &&
        [instance.software, instance.principal, instance.host].filter(Boolean).join(" · "),
    },
    Boolean(instance?.droppedCount) &&
      notice("warning", "Some series were invalid or exceeded a limit. Narrow the subscription."),
    instance &&
      stats([
        { label: "Series", value: count(instance.seriesCount) },
        { label: "Last push", value: `${duration(instance.ageMs / 1000)} ago` },
        { label: "Interval", value: duration(instance.intervalMs / 1000) },
        { label: "Received by", value: `Broker ${instance.broker}` },
      ]),
    pagedList(query, {
      label: "metrics",
      paging,
      columns: METRIC_COLUMNS,
      empty: emptyState("overview", "The last push had no metrics"),
    }),
  );
}
