// The dialog that resets the offsets of a group, or skips one record.

import type { ComponentChild } from "preact";
import { clipped, facts, muted } from "../components/basics.ts";
import { codeBlock } from "../components/code.ts";
import type { FormValues } from "../components/dialog.ts";
import { checkField, fieldRow, numberField, selectField, textField } from "../components/fields.ts";
import { showPlan } from "../components/plan_dialog.ts";
import { dataTable, numberColumn, type TableColumn } from "../components/table.ts";
import { call, type InputOf, type OutputOf } from "../lib/api.ts";
import { div, h3, p } from "../lib/dom.ts";
import { count, localIso, plural } from "../lib/format.ts";

type Group = Pick<OutputOf<"groups.describe">, "groupId" | "type" | "topics">;
type Partition = Pick<OutputOf<"groups.offsets">["rows"][number], "topic" | "partition" | "lag">;
type ResetPlan = OutputOf<"groups.planReset">;
type Row = ResetPlan["resets"][number];

const TARGETS = [
  ["earliest", "Earliest"],
  ["latest", "Latest"],
  ["time", "A time"],
  ["offset", "An offset"],
  ["shift", "Shift by offsets"],
  ["skip", "Skip the next record"],
] as const;

/** The reset of one row starts as a skip of its next record, if it may have one. */
function resetFields({ topics, type }: Group, values: FormValues | undefined, row?: Partition) {
  const initial = row && (row.lag ?? 1) > 0 ? "skip" : "earliest";
  const to = values?.text("to") ?? initial;
  const names = new Set(topics.concat(row?.topic ?? []));
  const hourAgo = localIso(Math.floor(Date.now() / 3_600_000 - 1) * 3_600_000).slice(0, 19);
  const all = type === "streams" ? "All input topics" : "All topics";
  const partition = { min: 0, placeholder: to === "skip" ? "" : "All", value: row?.partition };
  return [
    fieldRow(
      // The coordinator forgets the topics of a consumer that has left before its first commit.
      names.size === 0
        ? textField("topic", "Topic", { required: true })
        : selectField("topic", "Topic", { choices: [["", all], ...names], value: row?.topic }),
      Boolean(values?.text("topic") ?? row) && numberField("partition", "Partition", partition),
      selectField("to", "Reset to", { choices: TARGETS, value: initial }),
      to === "time" &&
        textField("time", "Local time", { type: "datetime-local", required: true, value: hourAgo }),
      to === "offset" && numberField("offset", "Offset", { required: true, min: 0, value: 0 }),
      to === "shift" && numberField("shift", "Offsets", { required: true, value: row ? 1 : -100 }),
    ),
    // This is the default of share groups.
    checkField(
      "readsAborted",
      "Consumers get aborted records (read_uncommitted)",
      type === "share",
    ),
  ];
}

function effectText({ current, offset, effect }: Row): ComponentChild {
  if (effect === null) return muted("First offset");
  const { replayed, skipped, isExact } = effect;
  const records = (number: number) => `${isExact ? "" : "up to "}${plural(number, "record")}`;
  if (skipped > 0 && replayed > 0) return `Skips ${records(skipped)}, replays ${records(replayed)}`;
  if (skipped > 0) return `Skips ${records(skipped)}`;
  if (replayed > 0) return `Replays ${records(replayed)}`;
  return muted(current === offset ? "Unchanged" : "No records");
}

const COLUMNS: readonly TableColumn<Row>[] = [
  { title: "Partition", class: "fill", cell: (row) => clipped(`${row.topic}-${row.partition}`) },
  numberColumn("Current", "current"),
  numberColumn("New", "offset"),
  { title: "Effect", class: "number", cell: effectText },
];

function skippedRecord({ offset, timestamp, key, value }: NonNullable<ResetPlan["record"]>) {
  const text = (content: typeof key): string =>
    content === null ? "null" : `${content.text}${content.isTruncated ? "…" : ""}`;
  const address = facts([
    ["Offset", `${offset}`],
    ["Time", localIso(timestamp).replace("T", " ")],
    ["Key", clipped(text(key))],
  ]);
  return [div("", h3("", "Skipped record"), address), codeBlock(text(value))];
}

function details({ resets, total, record }: ResetPlan): ComponentChild {
  return [
    record && skippedRecord(record),
    total > 0 &&
      div("card scrolling", dataTable(resets, { label: "new offsets", columns: COLUMNS })),
    total > resets.length && p("muted", `Showing ${resets.length} of ${count(total)} partitions.`),
  ];
}

export function resetOffsets(group: Group, row?: Partition): void {
  const { groupId } = group;
  showPlan({
    title: "Reset offsets",
    description: `Choose where ${groupId} continues when its consumers start again.`,
    fields: (values: FormValues | undefined) => resetFields(group, values, row),
    executeText: "Reset offsets",
    isDangerous: true,
    details,
    plan(values, signal) {
      const to = values.choice<InputOf<"groups.planReset">["to"]>("to");
      const value = to === "time" ? new Date(values.text("time")).getTime() : values.number(to);
      const topic = values.text("topic").trim() || undefined;
      const scope = { groupId, topic, partition: values.number("partition") };
      const readsAborted = values.isChecked("readsAborted");
      return call("groups.planReset", { ...scope, to, value, readsAborted }, signal);
    },
  });
}
