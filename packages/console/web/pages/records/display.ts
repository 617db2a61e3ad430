// How a topic's records are shown: the deserializers, and the JSON fields that become columns. The
// URL holds the choice, and the browser remembers it for each topic.

import type { VNode } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { ContentFormat } from "../../../server/records/formats.ts";
import type { RecordView } from "../../../server/records/view.ts";
import { clipped, muted, textButton } from "../../components/basics.ts";
import { showForm } from "../../components/dialog.ts";
import { selectOptions, textField } from "../../components/fields.ts";
import { loading } from "../../components/states.ts";
import { activeSession, type InputOf, useQuery } from "../../lib/api.ts";
import { div, h, input, label, select } from "../../lib/dom.ts";
import { leafPaths, looksLikeJson } from "../../lib/json.ts";
import { choiceParam, setParams } from "../../lib/router.ts";

export type RecordDisplay = Pick<
  InputOf<"records.browse">,
  "topic" | "keyFormat" | "valueFormat" | "fields"
>;

export const FORMAT_NAMES: Readonly<Record<ContentFormat, string>> = {
  text: "Text",
  hex: "Hex",
  base64: "Base64",
  short: "Short",
  integer: "Integer",
  long: "Long",
  float: "Float",
  double: "Double",
  uuid: "Binary UUID",
  windowed: "Windowed",
};
const PARAMS = ["keyFormat", "valueFormat", "columns"] as const;
const COLUMNS_MAX = 8;
const PATH_LENGTH_MAX = 200;

export function displayOf(topic: string, url: URL): RecordDisplay {
  const formats = Object.keys(FORMAT_NAMES) as ContentFormat[];
  return {
    topic,
    keyFormat: choiceParam(url, "keyFormat", formats),
    valueFormat: choiceParam(url, "valueFormat", formats),
    fields: url.searchParams.get("columns")?.split(",").slice(0, COLUMNS_MAX),
  };
}

function storageKey(topic: string): string {
  return `odradek-display ${activeSession().clusterId} ${topic}`;
}

function choose(topic: string, param: (typeof PARAMS)[number], value: string): void {
  setParams({ [param]: value });
  const all = [...new URLSearchParams(location.search)];
  const chosen = all.filter(([key]) => PARAMS.some((one) => one === key));
  localStorage.setItem(storageKey(topic), `${new URLSearchParams(chosen)}`);
}

/** Adds the remembered choice to a URL that has none, unless a filter depends on the formats. */
export function useRememberedDisplay(topic: string, url: URL, isFiltered: boolean): void {
  useLayoutEffect(() => {
    const stored = localStorage.getItem(storageKey(topic));
    if (!stored || isFiltered || PARAMS.some((one) => url.searchParams.has(one))) return;
    setParams(Object.fromEntries(new URLSearchParams(stored)));
  }, [url.href]);
}

function pathList(chosen: readonly string[], offered: readonly string[]): VNode | false {
  const boxes = [...new Set([...chosen, ...offered])].map((value) =>
    label(
      { class: "check", key: value },
      input({ type: "checkbox", name: "paths", value, defaultChecked: chosen.includes(value) }),
      clipped(value, "mono"),
    ),
  );
  return (
    boxes.length > 0 && div({ "class": "choices", "role": "group", "aria-label": "Fields" }, boxes)
  );
}

/** A row of the list is truncated, so the whole record is loaded. */
function SampledPaths(props: RecordDisplay & InputOf<"records.get">): VNode {
  const { data, error } = useQuery("records.get", props, Infinity);
  const paths = leafPaths(data?.value?.text ?? "").filter((path) => !path.includes(","));
  return div("", pathList(props.fields ?? [], paths), !data && !error && loading());
}

function chooseColumns(display: RecordDisplay, records: readonly RecordView[]): void {
  // The largest value probably has the most fields.
  const [sample] = records
    .filter(({ value }) => looksLikeJson(value?.text ?? ""))
    .sort((a, b) => (b.value?.sizeBytes ?? 0) - (a.value?.sizeBytes ?? 0));
  showForm({
    title: "Columns",
    description: "Show fields of a JSON, Avro or Protobuf value instead of the whole value.",
    fields: [
      sample
        ? h(SampledPaths, { ...display, partition: sample.partition, offset: sample.offset })
        : pathList(display.fields ?? [], []),
      textField("paths", "Other paths", { placeholder: "customer.city, items.0.sku" }),
    ],
    submitText: "Show",
    async submit(values) {
      const paths = values.list("paths");
      if (paths.length > COLUMNS_MAX || paths.some(({ length }) => length > PATH_LENGTH_MAX)) {
        throw new Error(`Choose up to ${COLUMNS_MAX} paths of up to ${PATH_LENGTH_MAX} characters`);
      }
      choose(display.topic, "columns", paths.join(","));
      return "";
    },
  });
}

export function displayTools(display: RecordDisplay, records: readonly RecordView[]): VNode[] {
  const picker = (text: string, param: "keyFormat" | "valueFormat"): VNode =>
    label(
      "row tight",
      muted(text),
      select(
        {
          "aria-label": `${text} deserializer`,
          "value": display[param] ?? "",
          "onChange": (event) => choose(display.topic, param, event.currentTarget.value),
        },
        selectOptions([["", "Automatic"], ...Object.entries(FORMAT_NAMES)]),
      ),
    );
  return [
    picker("Key", "keyFormat"),
    picker("Value", "valueFormat"),
    textButton("Columns", () => chooseColumns(display, records), { icon: "columns" }),
  ];
}
