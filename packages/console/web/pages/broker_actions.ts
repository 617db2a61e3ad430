// The dialogs for balancing, maintenance and decommissioning.

import type { ComponentChild, VNode } from "preact";
import { action, muted } from "../components/basics.ts";
import type { FormValues } from "../components/dialog.ts";
import { checkField, fieldRow, numberField } from "../components/fields.ts";
import { showPlan } from "../components/plan_dialog.ts";
import { dataTable, type TableColumn } from "../components/table.ts";
import { call, type OutputOf } from "../lib/api.ts";
import { div, span } from "../lib/dom.ts";
import { bytes, count } from "../lib/format.ts";

type BalancePreview = OutputOf<"brokers.planBalance">;
type Change = BalancePreview["brokers"][number];

/** The options of a run that is resumed. */
interface Resumed {
  readonly throttleBytesPerSecond?: number | undefined;
}

function throttleField({ throttleBytesPerSecond: rate }: Resumed): VNode {
  const value = rate && Math.ceil(rate / 2 ** 20);
  return numberField("throttle", "Throttle, MiB/s per broker", {
    min: 0,
    placeholder: "50",
    value,
  });
}

function unknownField(): VNode {
  return checkField(
    "allowUnknown",
    "Proceed even if topics are hidden or a broker does not respond",
  );
}

function moveInput(values: FormValues) {
  return { throttle: values.number("throttle"), allowUnknown: values.isChecked("allowUnknown") };
}

function loadTable({ brokers, steps }: BalancePreview): ComponentChild {
  const column = (
    title: string,
    field: keyof Change["before"],
    format = count,
  ): TableColumn<Change> => ({
    title,
    class: "number",
    cell({ before, after }) {
      const [from, to] = [format(before[field]), format(after[field])];
      return from === to ? muted(to) : span("", muted(`${from} → `), to);
    },
  });
  const columns = [
    { title: "Broker", class: "fill", cell: ({ id }: Change) => `Broker ${id}` },
    column("Replicas", "replicas"),
    column("Leaders", "leaders"),
    column("Size", "bytes", bytes),
  ];
  return (
    steps.length > 0 &&
    div("card scrolling", dataTable(brokers, { label: "load by broker", columns }))
  );
}

export function balance(resumed: Resumed = {}): void {
  showPlan({
    title: "Balance the cluster",
    description:
      "Evens out replicas, leaders and traffic across racks, brokers and log directories.",
    fields: [fieldRow(throttleField(resumed)), unknownField()],
    executeText: "Start balancing",
    details: loadTable,
    plan: (values, signal) => call("brokers.planBalance", moveInput(values), signal),
  });
}

export function changeReplicationFactor(
  topic: string,
  current: number,
  resumed: Resumed = {},
): void {
  const factor = numberField("factor", "Replication factor", {
    required: true,
    min: 1,
    value: current,
  });
  showPlan({
    title: "Change replication factor",
    description: `Adds or removes replicas of ${topic}, and spreads them across racks.`,
    fields: [fieldRow(factor, throttleField(resumed)), unknownField()],
    executeText: "Start moving",
    details: loadTable,
    plan(values, signal) {
      const resize = { topic, replicationFactor: values.number("factor") ?? current };
      return call("brokers.planBalance", { resize, ...moveInput(values) }, signal);
    },
  });
}

export function cancelMoves(): void {
  showPlan({
    title: "Cancel moves",
    description:
      "Ends every balance, returns each moving partition to its replicas, and removes throttles.",
    executeText: "Cancel moves",
    isDangerous: true,
    plan: (_, signal) => call("brokers.planCancelMoves", {}, signal),
  });
}

function maintenance(id: number, isOn: boolean): void {
  const verb = isOn ? "Start maintenance" : "End maintenance";
  showPlan({
    title: `${verb} of broker ${id}`,
    description: isOn
      ? "Moves leadership off the broker and keeps it off, so that it can stop without a pause."
      : "Lets the broker lead its partitions again.",
    fields: isOn && [
      checkField("force", "Continue even if the broker cannot stop safely"),
      unknownField(),
    ],
    executeText: verb,
    plan: (values, signal) =>
      call(
        "brokers.planMaintenance",
        {
          id,
          isOn,
          force: values.isChecked("force"),
          allowUnknown: values.isChecked("allowUnknown"),
        },
        signal,
      ),
  });
}

export function decommission(id: number, resumed: Resumed = {}): void {
  showPlan({
    title: `Decommission node ${id}`,
    description: "Moves all replicas to other brokers, and removes the node from the cluster.",
    fields: [
      fieldRow(throttleField(resumed)),
      checkField("force", "Accept the risks that the plan names"),
      unknownField(),
    ],
    executeText: "Decommission",
    isDangerous: true,
    plan(values, signal) {
      const options = { ...moveInput(values), force: values.isChecked("force") };
      return call("brokers.planDecommission", { id, ...options }, signal);
    },
  });
}

export function cancelDecommission(id: number): void {
  showPlan({
    title: `Cancel the decommissioning of node ${id}`,
    description: "It can receive replicas again. Moved replicas and a removed vote do not return.",
    executeText: "Keep the node",
    plan: (_, signal) => call("brokers.planCancelDecommission", { id }, signal),
  });
}

export function brokerActions(broker: OutputOf<"brokers.list">["brokers"][number]): ComponentChild {
  const { id, isInMaintenance, isCordoned } = broker;
  const button = (text: string, onClick: () => void) =>
    action(text, onClick, { label: `${text}: broker ${id}` });
  return [
    button(isInMaintenance ? "End maintenance" : "Maintenance", () =>
      maintenance(id, !isInMaintenance),
    ),
    button("Decommission", () => decommission(id)),
    isCordoned && button("Keep", () => cancelDecommission(id)),
  ];
}
