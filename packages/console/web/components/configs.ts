// The configuration of a topic or a broker.

import { quantityOf } from "@odradek/base/texts/units";
import type { VNode } from "preact";
import { call, type OutputOf, useQuery } from "../lib/api.ts";
import { div, h, span } from "../lib/dom.ts";
import { bytes, duration } from "../lib/format.ts";
import { withoutUnit } from "../lib/units.ts";
import { showAssessedForm } from "./assessed_dialog.ts";
import { action, badge, clipped, muted } from "./basics.ts";
import type { FormValues } from "./dialog.ts";
import { textField } from "./fields.ts";
import { QuantityField } from "./quantity_field.ts";
import { emptyState } from "./states.ts";
import { actionsColumn, pagedList, usePaging } from "./table.ts";

type Entry = OutputOf<"configs.list">["rows"][number];

interface ConfigsProps {
  readonly type: "topic" | "broker";
  /** Empty for all brokers. */
  readonly name: string;
}

/** A large number of ms or bytes in a readable unit. */
function readable({ key, value }: Entry): string | undefined {
  const number = Number(value);
  if (!Number.isSafeInteger(number) || number < 1000) return undefined;
  if (quantityOf(key) === "ms") return duration(number / 1000);
  return quantityOf(key) === "bytes" ? bytes(number) : undefined;
}

function valueCell(entry: Entry): VNode {
  if (entry.isSensitive) return muted("Hidden");
  if (!entry.value) return muted(entry.value === null ? "Not set" : "Empty");
  return div("row tight", clipped(entry.value, "mono"), span("muted wide nowrap", readable(entry)));
}

/** Completes the title of a dialog. */
function scopeOf({ type, name }: ConfigsProps): string {
  if (type === "topic") return "";
  return name === "" ? " for all brokers" : ` for broker ${name}`;
}

function edit(shown: ConfigsProps, entry: Entry): void {
  const { key, value, documentation, isSensitive, isClusterWide } = entry;
  const resource = isClusterWide ? { ...shown, name: "" } : shown;
  const inputOf = (values: FormValues) => ({
    ...resource,
    key,
    value: withoutUnit(key, isSensitive ? values.text("value") : values.text("value").trim()),
  });
  showAssessedForm({
    title: `Edit ${key}${scopeOf(resource)}`,
    description: documentation,
    fields: quantityOf(key)
      ? h(QuantityField, { name: "value", label: "Value", of: key, value: value ?? "" })
      : textField("value", "Value", {
          value: value ?? "",
          type: isSensitive ? "password" : "text",
        }),
    submitText: "Save",
    change: (values) => ({ alterConfig: inputOf(values) }),
    async submit(values, isConfirmed) {
      await call("configs.alter", { ...inputOf(values), isConfirmed });
      return `Saved ${key}`;
    },
  });
}

function reset(resource: ConfigsProps, { key }: Entry): void {
  showAssessedForm({
    title: `Reset ${key}${scopeOf(resource)}`,
    description: "This removes the override, so the default applies again.",
    submitText: "Reset",
    change: { alterConfig: { ...resource, key, value: null } },
    async submit(_, isConfirmed) {
      await call("configs.alter", { ...resource, key, value: null, isConfirmed });
      return `Reset ${key}`;
    },
  });
}

export function Configs({
  type,
  name,
  isReadOnly,
}: ConfigsProps & { readonly isReadOnly?: boolean }): VNode {
  const resource = { type, name };
  const paging = usePaging("rank");
  const query = useQuery("configs.list", { ...resource, ...paging });
  const buttons = (row: Entry) => [
    row.canReset &&
      action("Reset", () => reset(resource, row), { kind: "quiet", label: `Reset ${row.key}` }),
    !row.isReadOnly &&
      action("Edit", () => edit(resource, row), { kind: "quiet", label: `Edit ${row.key}` }),
  ];
  return pagedList(query, {
    label: "keys",
    paging,
    keyOf: ({ key }) => key,
    empty: emptyState("balance", "No configuration"),
    columns: [
      {
        title: "Key",
        sort: "key",
        cell: (row) => span({ class: "mono", title: row.documentation }, row.key),
      },
      { title: "Value", class: "fill", cell: valueCell },
      {
        title: "Source",
        sort: "rank",
        class: "wide",
        cell: ({ isOverride, source }) =>
          isOverride ? badge("Override", "accent") : muted(source),
      },
      ...(isReadOnly ? [] : [actionsColumn(buttons)]),
    ],
  });
}
