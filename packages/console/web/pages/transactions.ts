// The transactional producers, those with an open transaction first.

import type { ComponentChild, VNode } from "preact";
import { action, clipped, muted, page, status } from "../components/basics.ts";
import { showPlan } from "../components/plan_dialog.ts";
import { emptyState } from "../components/states.ts";
import { actionsColumn, pagedList, type TableColumn, usePaging } from "../components/table.ts";
import { call, type OutputOf, useQuery } from "../lib/api.ts";
import { div, span } from "../lib/dom.ts";
import { duration } from "../lib/format.ts";

type Row = OutputOf<"transactions.list">["rows"][number];

function abort(transactionalId: string): void {
  showPlan({
    title: "Abort transaction",
    description: `This aborts the open transaction of ${transactionalId}, and fences its producer.`,
    executeText: "Abort transaction",
    isDangerous: true,
    plan: (_, signal) => call("transactions.planAbort", { transactionalId }, signal),
  });
}

function nameCell({ transactionalId, partitions, partitionCount }: Row): VNode {
  const more =
    partitionCount > partitions.length ? ` and ${partitionCount - partitions.length} more` : "";
  return div(
    "stack",
    clipped(transactionalId, "name"),
    clipped(partitions.join(", ") + more, "muted small"),
  );
}

function openFor({ openMs, timeoutMs }: Row): ComponentChild {
  if (openMs === null || timeoutMs === null) return muted("–");
  return span("", duration(openMs / 1000), span("muted wide", ` of ${duration(timeoutMs / 1000)}`));
}

const COLUMNS: readonly TableColumn<Row>[] = [
  { title: "Transactional id", sort: "transactionalId", class: "fill", cell: nameCell },
  {
    title: "State",
    sort: "rank",
    cell: ({ state, rank }) => status(state, rank === 0 ? "accent" : "neutral"),
  },
  { title: "Open for", class: "number", cell: openFor },
  { title: "Producer id", sort: "producerId", class: "number wide", cell: (row) => row.producerId },
  {
    title: "Coordinator",
    sort: "coordinator",
    class: "wide",
    cell: (row) => `Broker ${row.coordinator}`,
  },
  actionsColumn(
    ({ state, transactionalId: id }) =>
      state === "Ongoing" &&
      action("Abort", () => abort(id), { kind: "quiet", label: `Abort ${id}` }),
  ),
];

export function TransactionsPage(): VNode {
  const paging = usePaging("rank");
  const query = useQuery("transactions.list", paging);
  const empty = emptyState(
    "transactions",
    "No transactions",
    "Producers with a transactional.id appear here.",
  );
  return page(
    {
      title: "Transactions",
      description: "An open transaction holds back read_committed consumers of its partitions.",
    },
    pagedList(query, {
      label: "transactions",
      paging,
      columns: COLUMNS,
      keyOf: (row) => row.transactionalId,
      empty,
    }),
  );
}
