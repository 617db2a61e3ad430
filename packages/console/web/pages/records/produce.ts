// The dialogs that produce a new record, and an edited copy of an existing one.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { ContentView, RecordView } from "../../../server/records/view.ts";
import { showAssessedForm } from "../../components/assessed_dialog.ts";
import type { FormValues } from "../../components/dialog.ts";
import { areaField, fieldRow, numberField, textField } from "../../components/fields.ts";
import { call, type InputOf, type OutputOf } from "../../lib/api.ts";
import { div, h } from "../../lib/dom.ts";
import { HEADER_SYNTAX, headerLine, parseHeaderLine } from "../../lib/header_lines.ts";
import { indentJson, isJson } from "../../lib/json.ts";
import { AUTOMATIC, formatOf, type FormPart, useFormatFields } from "./format_fields.ts";
import { reloadRecords } from "./loading.ts";

type Copy = InputOf<"records.republish">;

/** A text area changes every line break to a line feed. */
function normalized(text: string): string {
  return text.replace(/\r\n?/g, "\n");
}

function lineBreaksOf(content: ContentView | null): Set<string> {
  return new Set(content?.text.match(/\r\n?|\n/g));
}

/** What an edit changes besides the edited characters. */
function sideEffectOf(content: ContentView | null): { readonly hint?: string } {
  if (lineBreaksOf(content).size > 1) return { hint: "An edit makes all line breaks the same." };
  const isProtobuf = content?.note?.startsWith("Protobuf");
  return isProtobuf ? { hint: "An edit drops fields that the record's schema does not have." } : {};
}

function editableText(content: ContentView | null): string {
  return normalized(
    content?.encoding === "json" ? indentJson(content.text) : (content?.text ?? ""),
  );
}

function contentOf(values: FormValues, part: FormPart): string | null {
  const text = normalized(values.text(part));
  if (values.text(`${part}Format`) !== "null") return text;
  if (text === "") return null;
  throw new Error(`Clear the ${part}, or choose another ${part} format`);
}

function targetOf(values: FormValues, topic: string): Omit<Copy, "source" | "headers" | FormPart> {
  const encoding = (part: FormPart) => {
    const format = values.text(`${part}Format`);
    if (format === AUTOMATIC)
      return { [`${part}Message`]: values.text(`${part}Message`) || undefined };
    return format === "null" ? {} : { [`${part}Format`]: format };
  };
  return { topic, partition: values.number("partition"), ...encoding("key"), ...encoding("value") };
}

function writeOf(values: FormValues, topic: string, kind: "new" | "copy"): InputOf<"changes.plan"> {
  return { writeRecord: { topic, kind: contentOf(values, "value") === null ? "tombstone" : kind } };
}

function NewFields({ topic, partitions }: { topic: string; partitions: number }): VNode {
  const formats = useFormatFields(topic);
  return div(
    { class: "fields", onInput: formats.onInput },
    fieldRow(
      textField("key", "Key", { placeholder: "None" }),
      numberField("partition", "Partition", {
        min: 0,
        max: partitions - 1,
        placeholder: "Automatic",
      }),
    ),
    areaField("value", "Value", { rows: 6 }),
    formats.fields,
    areaField("headers", "Headers", { rows: 2, hint: HEADER_SYNTAX }),
  );
}

export function produceRecord(topic: string, partitions: number): void {
  showAssessedForm({
    title: `Produce to ${topic}`,
    fields: h(NewFields, { topic, partitions }),
    submitText: "Produce",
    change: (values) => writeOf(values, topic, "new"),
    async submit(values, isConfirmed) {
      const { partition, offset } = await call("records.produce", {
        ...targetOf(values, topic),
        key: contentOf(values, "key") || null,
        value: contentOf(values, "value"),
        headers: values.lines("headers").map(parseHeaderLine),
        isConfirmed,
      });
      reloadRecords();
      return `Produced to partition ${partition} at offset ${offset}`;
    },
  });
}

function headerLines({ headers }: RecordView): string[] {
  return headers.map(({ key, value }) =>
    headerLine({
      key,
      value: value?.text ?? null,
      format: value?.encoding === "hex" ? "hex" : undefined,
    }),
  );
}

/** Only the edited parts are sent. An unchanged header line becomes the index of the original. */
function editsOf(values: FormValues, record: RecordView): Pick<Copy, "headers" | FormPart> {
  const edited = (part: FormPart) => {
    const content = contentOf(values, part);
    const hasSameFormat = values.text(`${part}Format`) === formatOf(record[part]);
    if (hasSameFormat && (content ?? "") === editableText(record[part])) return undefined;
    const [lineBreak = "\n"] = lineBreaksOf(record[part]);
    return content?.replaceAll("\n", lineBreak) ?? null;
  };
  const [before, after] = [headerLines(record), values.lines("headers")];
  const headers =
    before.join("\n") === after.join("\n")
      ? undefined
      : after.map((line) => (before.includes(line) ? before.indexOf(line) : parseHeaderLine(line)));
  return { key: edited("key"), value: edited("value"), headers };
}

async function cautionsOf(
  values: FormValues,
  source: string,
  record: RecordView,
): Promise<string[]> {
  const topic = values.text("topic").trim();
  const cautions: string[] = [];
  for (const part of ["key", "value"] as const) {
    const format = values.text(`${part}Format`);
    if (format === "text" && isJson(record[part]?.text ?? "") && !isJson(values.text(part))) {
      cautions.push(`The original ${part} is valid JSON, and the edited one is not`);
    }
    const isAsBefore = topic === source && format === formatOf(record[part]);
    if (isAsBefore || [AUTOMATIC, "original", "null"].includes(format)) continue;
    const subject = `${topic}-${part}`;
    const { rows } = await call("schemas.list", { search: subject });
    if (rows.some((row) => row.subject === subject)) {
      cautions.push(
        `Consumers may expect the schema of ${subject}, which this format does not use`,
      );
    }
  }
  return cautions;
}

/** Enter adds a line break only to a key that has several lines. */
function keyField(key: ContentView | null): VNode {
  const options = { value: editableText(key), ...sideEffectOf(key) };
  return options.value.includes("\n")
    ? areaField("key", "Key", { rows: 3, ...options })
    : textField("key", "Key", { ...options, ...(key === null && { placeholder: "None" }) });
}

function CopyFields({ source, record }: { source: string; record: RecordView }): VNode {
  const [topic, setTopic] = useState(source);
  const formats = useFormatFields(topic || source, record);
  const onChange = ({ target }: Event): void => {
    if (target instanceof HTMLInputElement && target.name === "topic")
      setTopic(target.value.trim());
  };
  const placeholder = topic === source ? `${record.partition} for this key` : "Automatic";
  return div(
    { class: "fields", onChange, onInput: formats.onInput },
    fieldRow(
      textField("topic", "Topic", { required: true, value: source }),
      numberField("partition", "Partition", { min: 0, placeholder }),
    ),
    keyField(record.key),
    areaField("value", "Value", {
      rows: 7,
      value: editableText(record.value),
      ...sideEffectOf(record.value),
    }),
    formats.fields,
    areaField("headers", "Headers", {
      rows: Math.min(6, record.headers.length + 1),
      value: headerLines(record).join("\n"),
      hint: HEADER_SYNTAX,
    }),
  );
}

export function republishRecord(topic: string, record: OutputOf<"records.get">): void {
  const source = {
    topic,
    partition: record.partition,
    offset: record.offset,
    digest: record.digest,
  };
  const caution = record.state === "committed" ? "" : " Its transaction has not been committed.";
  showAssessedForm({
    title: "Edit and republish",
    kind: "wide",
    description: `Appends a copy of this record. Unedited parts keep their exact bytes.${caution}`,
    fields: h(CopyFields, { source: topic, record }),
    submitText: "Republish",
    cautions: (values) => cautionsOf(values, topic, record),
    change: (values) => writeOf(values, values.text("topic").trim(), "copy"),
    async submit(values, isConfirmed, signal) {
      const copy = { ...targetOf(values, values.text("topic").trim()), ...editsOf(values, record) };
      const sent = await call("records.republish", { ...copy, source, isConfirmed }, signal);
      reloadRecords();
      return `Republished to ${sent.topic}-${sent.partition} at offset ${sent.offset}`;
    },
  });
}
