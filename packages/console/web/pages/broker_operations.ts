// The balances and decommissions that the cluster has recorded, wherever they were started.

import type { ComponentChild } from "preact";
import { action, card, muted, status } from "../components/basics.ts";
import { actionsColumn, dataTable, type TableColumn } from "../components/table.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { div, span } from "../lib/dom.ts";
import { sentence } from "../lib/format.ts";
import {
  balance,
  cancelDecommission,
  cancelMoves,
  changeReplicationFactor,
  decommission,
} from "./broker_actions.ts";

type Operation = OutputOf<"brokers.operations">["operations"][number];

/** Undefined for a selection of topics that only the command can repeat. */
function resumption(operation: Operation): (() => void) | undefined {
  const { kind, target, replicationFactor } = operation;
  if (kind === "decommission") return () => decommission(Number(target), operation);
  if (target === "") return () => balance(operation);
  if (replicationFactor === undefined || target.includes(" ")) return undefined;
  return () => changeReplicationFactor(target, replicationFactor, operation);
}

function actions(operation: Operation): ComponentChild {
  const { kind, target, name } = operation;
  const button = (text: string, onClick: () => void) =>
    action(text, onClick, { kind: "quiet", label: `${text} the ${name}` });
  const resume = resumption(operation);
  const cancel = kind === "balance" ? cancelMoves : () => cancelDecommission(Number(target));
  return [resume && button("Resume", resume), button("Cancel", cancel)];
}

function description({ name, consoleNode, isInterrupted }: Operation): ComponentChild {
  const origin = consoleNode === undefined ? "a command" : `the console of node ${consoleNode}`;
  return div(
    "stack",
    span("name", sentence(name)),
    muted(`Started by ${origin}`),
    isInterrupted && status("Interrupted", "warning"),
  );
}

const COLUMNS: readonly TableColumn<Operation>[] = [
  { title: "Operation", class: "fill wrap", cell: description },
  actionsColumn(actions),
];

export function UnfinishedOperations(): ComponentChild {
  const { operations = [] } = useQuery("brokers.operations", {}, 2000).data ?? {};
  return (
    operations.length > 0 &&
    card(
      { title: "Unfinished operations" },
      dataTable(operations, { label: "operations", columns: COLUMNS }),
    )
  );
}
