// Exports the records of a search to a file, and resends dead letters.

import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import {
  closeDialog,
  dialogFoot,
  Modal,
  showDialog,
  toast,
  useSubmit,
} from "../../components/dialog.ts";
import { fieldRow, numberField, selectField, textField } from "../../components/fields.ts";
import { showPlan } from "../../components/plan_dialog.ts";
import { errorNotice, notice } from "../../components/states.ts";
import { call, type InputOf } from "../../lib/api.ts";
import { div, form, h, p } from "../../lib/dom.ts";
import { count, plural } from "../../lib/format.ts";
import type { RecordQuery } from "./loading.ts";

const FORMATS = [
  ["jsonl", "JSON Lines"],
  ["csv", "CSV"],
] as const;
/** The file is assembled in the browser's memory. */
const EXPORT_BYTES_MAX = 200 << 20;

function download(name: string, parts: readonly Blob[]): void {
  const href = URL.createObjectURL(new Blob([...parts], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

type ExportRequest = InputOf<"records.export">;

/** Downloads the file. `cautions` name whatever it lacks. */
async function runExport(
  request: ExportRequest,
  onProgress: (records: number) => void,
  signal: AbortSignal,
) {
  const parts: Blob[] = [];
  let [exported, truncated, size] = [0, 0, 0];
  let spans: ExportRequest["spans"];
  while (exported < request.limit && size < EXPORT_BYTES_MAX && spans?.length !== 0) {
    const page = await call(
      "records.export",
      { ...request, spans, limit: request.limit - exported },
      signal,
    );
    const part = new Blob([page.text]);
    parts.push(part);
    [exported, truncated, size] = [
      exported + page.count,
      truncated + page.truncated,
      size + part.size,
    ];
    spans = page.remaining;
    onProgress(exported);
  }
  // The remaining offsets can be transaction markers, or records that do not match.
  const next =
    spans?.length === 0
      ? undefined
      : await call("records.browse", { ...request, spans, limit: 1 }, signal);
  download(`${request.topic}.${request.format}`, parts);
  const cautions: string[] = [];
  if (next !== undefined && next.records.length + next.unread > 0) {
    const remedy =
      size < EXPORT_BYTES_MAX
        ? "raise the maximum"
        : "a file has at most 200 MiB, so narrow the search";
    cautions.push(`More records ${next.records.length > 0 ? "match" : "may match"}: ${remedy}.`);
  }
  if (truncated > 0) {
    cautions.push(
      `Content beyond 4 MiB is cut off in ${plural(truncated, "record")}: use odradek consume.`,
    );
  }
  return { message: `Exported ${plural(exported, "record")}`, cautions };
}

function ExportDialog({ query }: { readonly query: RecordQuery }): VNode {
  const [controller] = useState(() => new AbortController());
  useLayoutEffect(() => () => controller.abort(), []);
  const [exported, setExported] = useState(0);
  const [warning, setWarning] = useState("");
  const { isBusy, error, onSubmit, clearError } = useSubmit(async (values) => {
    setExported(0);
    setWarning("");
    const format = values.choice<ExportRequest["format"]>("format");
    const request = { ...query, format, limit: values.number("limit") ?? Number.MAX_SAFE_INTEGER };
    const { message, cautions } = await runExport(request, setExported, controller.signal);
    if (cautions.length > 0) return setWarning([`${message}.`, ...cautions].join(" "));
    toast.set(message);
    closeDialog();
  });
  const body = div(
    { "class": "dialog-body", "aria-live": "polite" },
    p("muted", "Downloads the records of the current search, in its order and in full."),
    fieldRow(
      selectField("format", "Format", FORMATS),
      numberField("limit", "Maximum records", { min: 1, placeholder: "All" }),
    ),
    isBusy && p("muted", `${count(exported)} so far…`),
    warning !== "" && notice("warning", warning),
    error && errorNotice(error),
  );
  const foot = dialogFoot("Download", { isBusy });
  return h(Modal, { title: "Export records" }, form({ onSubmit, onInput: clearError }, body, foot));
}

export function exportRecords(query: RecordQuery): void {
  showDialog(h(ExportDialog, { query }));
}

export function resendLetters(choice: InputOf<"deadLetters.plan">): void {
  const filters = fieldRow(
    textField("source", "Only from topic", { placeholder: "Any" }),
    textField("reason", "Reason contains", { placeholder: "Any" }),
  );
  showPlan({
    title: "Resend dead letters",
    description: "Appends the records to the partitions that they came from. None is resent twice.",
    fields: choice.sourceTopic === undefined && filters,
    executeText: "Resend",
    plan(values, signal) {
      const narrowed = {
        sourceTopic: values.text("source") || undefined,
        reason: values.text("reason") || undefined,
      };
      return call("deadLetters.plan", { ...narrowed, ...choice }, signal);
    },
  });
}
