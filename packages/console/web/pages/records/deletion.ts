// The dialog that deletes the first records of a topic or a partition.

import type { ComponentChild } from "preact";
import type { FormValues } from "../../components/dialog.ts";
import { fieldRow, numberField, selectField, textField } from "../../components/fields.ts";
import { showPlan } from "../../components/plan_dialog.ts";
import { dataTable, numberColumn, type TableColumn } from "../../components/table.ts";
import { call, type OutputOf } from "../../lib/api.ts";
import { div, p } from "../../lib/dom.ts";
import { count } from "../../lib/format.ts";
import { integerParam } from "../../lib/router.ts";
import { reloadRecords } from "./loading.ts";

type Plan = OutputOf<"records.planDeletion">;

const RANGES = [
  ["end", "All records"],
  ["time", "Before a time"],
  ["offset", "Before an offset"],
] as const;
const COLUMNS: readonly TableColumn<Plan["rows"][number]>[] = [
  { title: "Partition", cell: ({ partition }) => partition },
  numberColumn("New start offset", "offset"),
  numberColumn("Deleted", "deleted"),
  numberColumn("Kept", "kept"),
];

function fields(values: FormValues | undefined, partition: number | undefined): ComponentChild {
  const before = values?.text("before");
  return [
    fieldRow(
      numberField("partition", "Partition", { min: 0, placeholder: "All", value: partition }),
      selectField("before", "Delete", RANGES),
    ),
    before === "time" &&
      textField("time", "Local time", { type: "datetime-local", required: true }),
    before === "offset" &&
      numberField("offset", "First offset to keep", { required: true, min: 0 }),
  ];
}

function details({ rows, total }: Plan): ComponentChild {
  return [
    total > 0 && div("card scrolling", dataTable(rows, { label: "deletions", columns: COLUMNS })),
    total > rows.length && p("muted", `Showing ${rows.length} of ${count(total)} partitions.`),
  ];
}

export function deleteRecords(topic: string): void {
  const selected = integerParam(new URL(location.href), "partition");
  showPlan({
    title: `Delete records of ${topic}`,
    description: "Filters do not apply. Records that arrive after this preview are kept.",
    fields: (values: FormValues | undefined) => fields(values, selected),
    details,
    confirmation: "Delete these records permanently",
    executeText: "Delete records",
    isDangerous: true,
    afterwards: reloadRecords,
    plan(values, signal) {
      const before = values.choice<(typeof RANGES)[number][0]>("before");
      const value =
        before === "time" ? new Date(values.text("time")).getTime() : values.number("offset");
      const partition = values.number("partition");
      return call("records.planDeletion", { topic, partition, before, value }, signal);
    },
  });
}
