// The connected clients, the busiest first.

import type { VNode } from "preact";
import { badge, clipped, muted, page, paramToggle, tabs } from "../components/basics.ts";
import { meter } from "../components/graphics.ts";
import { emptyState, loading } from "../components/states.ts";
import { numberColumn, pagedList, type TableColumn, usePaging } from "../components/table.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { div, h, span } from "../lib/dom.ts";
import { byteRate, rate } from "../lib/format.ts";
import { useUrl } from "../lib/router.ts";
import { ClientInstances, userCell } from "./client_metrics.ts";

type Row = OutputOf<"clients.list">["rows"][number];

function nameCell({ clientId, software, throttledRate }: Row): VNode {
  const name = clientId === "" ? muted("No client id") : clipped(clientId, "name");
  const throttled = throttledRate > 0 && badge("Throttled", "warning");
  return div("stack", div("row tight", name, throttled), clipped(software, "muted small"));
}

function columns(totalRate: number): TableColumn<Row>[] {
  const share = ({ bytesRate }: Row): VNode =>
    div(
      "row tight",
      meter(bytesRate / totalRate),
      span("percent", `${Math.round((100 * bytesRate) / totalRate)}%`),
    );
  return [
    { title: "Client", sort: "clientId", class: "fill", cell: nameCell },
    { title: "User", sort: "principal", class: "wide", cell: userCell },
    { title: "Share of traffic", sort: "bytesRate", class: "number wide", cell: share },
    numberColumn("Sent", "bytesInRate", { format: byteRate }),
    numberColumn("Received", "bytesOutRate", { format: byteRate }),
    numberColumn("Requests", "requestRate", { format: rate, isWide: true }),
    numberColumn("Connections", "connections", { isWide: true }),
  ];
}

const LINKS = [
  ["Traffic", "/clients"],
  ["Client metrics", "/clients/metrics"],
] as const;

export function ClientsPage({ tab }: { readonly tab: string }): VNode {
  const [content, description] =
    tab === "metrics"
      ? [ClientInstances, "Latencies, errors and rates, as the applications report them."]
      : [Traffic, "Which applications cause the load, as the brokers count it."];
  return page({ title: "Clients", description }, tabs("Clients", LINKS), h(content, {}));
}

function Traffic(): VNode {
  const paging = usePaging("-bytesRate");
  const withInternal = useUrl().searchParams.has("internal");
  const query = useQuery("clients.list", { ...paging, withInternal }, 2000);
  const tools = paramToggle("internal", "Replication and this console");
  const empty = query.data?.isMeasured
    ? emptyState("clients", "No clients are connected")
    : loading("Measuring");
  const shown = columns(query.data?.bytesRate || 1);
  return pagedList(query, { label: "clients", paging, columns: shown, tools, empty });
}
