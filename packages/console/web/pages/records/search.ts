// The search of the records tab, as it is kept in the URL, and the form that edits it.

import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { iconButton, textButton } from "../../components/basics.ts";
import { FormValues } from "../../components/dialog.ts";
import { type SelectChoices, selectOptions } from "../../components/fields.ts";
import { icon } from "../../components/icons.ts";
import { button, div, form, h, input, label, select } from "../../lib/dom.ts";
import { localIso } from "../../lib/format.ts";
import { choiceParam, integerParam, setParams } from "../../lib/router.ts";
import { displayOf } from "./display.ts";
import { type RecordQuery, reloadRecords } from "./loading.ts";

type Filter = NonNullable<RecordQuery["filters"]>[number];

const FIELDS = [
  ["any", "Anywhere"],
  ["key", "Key"],
  ["value", "Value"],
  ["json", "JSON field"],
  ["header", "Header"],
] as const;
const OPERATORS = [
  ["contains", "contains"],
  ["excludes", "excludes"],
  ["equals", "equals"],
  ["differs", "is not"],
  ["above", "is above"],
  ["below", "is below"],
] as const;
const MATCHES = [
  ["all", "Match all filters"],
  ["any", "Match any filter"],
] as const;
/** The suffixes of each filter's parameters: `filter`, `filter2`, and so on. */
const SLOTS = ["", "2", "3", "4", "5", "6", "7", "8"];
const ORDERS = [
  ["newest", "Newest first"],
  ["oldest", "Oldest first"],
] as const;
/** A search starts at the time or offset, so the choice includes the order. */
const STARTS = [
  ["", "Any time"],
  ["time oldest", "From a time"],
  ["time newest", "Up to a time"],
  ["offset oldest", "From an offset"],
  ["offset newest", "Up to an offset"],
] as const;
/** A topic with more partitions gets a number field instead of a list. */
const LISTED_PARTITIONS_MAX = 200;

/** The values of a filter's row, which may not be filled in yet. */
function filterIn(url: URL, slot: string): Filter | undefined {
  const param = (name: string) => url.searchParams.get(name + slot) ?? undefined;
  const chosen = <T extends string>(name: string, choices: readonly (readonly [T, string])[]) =>
    choices.find(([one]) => one === param(name))?.[0];
  if (["field", "operator", "path", "filter"].every((name) => !param(name))) return undefined;
  return {
    field: chosen("field", FIELDS) ?? "any",
    operator: chosen("operator", OPERATORS) ?? "contains",
    path: param("path"),
    value: param("filter") ?? "",
  };
}

/** Without a value, a filter tests for an empty string, or for the presence of its path. */
function isComplete({ operator, path, value }: Filter): boolean {
  if (value !== "" || operator === "equals" || operator === "differs") return true;
  return path !== undefined && (operator === "contains" || operator === "excludes");
}

export function queryOf(topic: string, url: URL): RecordQuery {
  const filters = SLOTS.flatMap((slot) => filterIn(url, slot) ?? []).filter(isComplete);
  return {
    ...displayOf(topic, url),
    partition: integerParam(url, "partition"),
    order: choiceParam(url, "order", ["newest", "oldest"]) ?? "newest",
    timeMs: integerParam(url, "time"),
    offset: integerParam(url, "offset"),
    filters: filters.length === 0 ? undefined : filters,
    match: choiceParam(url, "match", ["any"]),
  };
}

/** The search that the form has last written to the URL, and a key that changes with any other. */
const applied = { search: "", key: 0 };

function searchOf(url: URL): string {
  const { keyFormat, valueFormat, fields, ...search } = queryOf("", url);
  return JSON.stringify(search);
}

/** The fields are uncontrolled, so a link or the Back button must create the form again. */
export function searchFormKey(url: URL): string {
  if (searchOf(url) !== applied.search) applied.key++;
  applied.search = searchOf(url);
  return `${applied.key}`;
}

function apply(element: HTMLFormElement): void {
  const values = new FormValues(element);
  const unless = (name: string, standard: string) =>
    values.text(name) === standard ? "" : values.text(name);
  const filters = SLOTS.flatMap((slot) =>
    Object.entries({ field: "any", operator: "contains", path: "", filter: "" }).map(
      ([name, standard]) => [name + slot, unless(name + slot, standard)],
    ),
  );
  setParams({
    partition: values.text("partition"),
    order: unless("order", "newest"),
    time: values.text("time") && new Date(values.text("time")).getTime(),
    offset: values.text("offset"),
    match: unless("match", "all"),
    ...Object.fromEntries(filters),
  });
  applied.search = searchOf(new URL(location.href));
}

function picker([name, text]: [string, string], choices: SelectChoices, selected: string): VNode {
  return select({ name, "aria-label": text }, selectOptions(choices, selected));
}

function box(
  [name, text]: [string, string],
  value: string | number | undefined,
  more: object,
): VNode {
  return input({
    name,
    "aria-label": text,
    "placeholder": text,
    "defaultValue": `${value ?? ""}`,
    ...more,
  });
}

function partitionPicker(partitions: number, chosen: number | undefined): VNode {
  const named: [string, string] = ["partition", "Partition"];
  if (partitions > LISTED_PARTITIONS_MAX)
    return box(named, chosen, { type: "number", min: 0, max: partitions - 1 });
  const each = Array.from({ length: partitions }, (_, i) => [`${i}`, `Partition ${i}`] as const);
  return picker(named, [["", "All partitions"], ...each], `${chosen ?? ""}`);
}

interface FilterProps {
  readonly slot: string;
  readonly remove?: () => void;
}

function FilterRow({ slot, remove }: FilterProps): VNode {
  const [filter] = useState(() => filterIn(new URL(location.href), slot));
  const [field, setField] = useState<string>(filter?.field ?? "any");
  const [operator, setOperator] = useState<string>(filter?.operator ?? "contains");
  const named = (name: string, text: string): [string, string] => [
    name + slot,
    `${text} ${slot}`.trim(),
  ];
  const onChange = ({ target }: Event): void => {
    if (!(target instanceof HTMLSelectElement)) return;
    (target.name === `field${slot}` ? setField : setOperator)(target.value);
  };
  const placeholder = field === "json" ? "Path, such as user.id" : "Header name";
  const required = operator === "above" || operator === "below";
  const search = { type: "search", maxLength: 1000, placeholder: "Filter records", required };
  return div(
    { class: "row filter", onChange },
    picker(named("field", "Field"), FIELDS, filter?.field ?? "any"),
    (field === "json" || field === "header") &&
      box(named("path", field === "json" ? "Path" : placeholder), filter?.path, {
        maxLength: 200,
        placeholder,
      }),
    picker(named("operator", "Operator"), OPERATORS, filter?.operator ?? "contains"),
    label("search", icon("search"), box(named("filter", "Filter records"), filter?.value, search)),
    remove && iconButton("close", `Remove filter ${slot || 1}`, remove),
  );
}

/** The rows of the filters, and the button that adds one. */
function useFilterRows(formOf: () => HTMLFormElement): [rows: VNode[], add: VNode] {
  const [slots, setSlots] = useState(() => {
    const used = SLOTS.filter((slot) => filterIn(new URL(location.href), slot));
    return used.length === 0 ? [""] : used;
  });
  const [initial] = useState(slots);
  useLayoutEffect(() => {
    if (slots === initial) return;
    apply(formOf());
    formOf()
      .querySelector<HTMLElement>(`[name=filter${slots.at(-1)}]`)
      ?.focus();
  }, [slots]);
  const rows = slots.map((slot) => {
    const remove = (): void => setSlots(slots.filter((one) => one !== slot));
    return h(FilterRow, { key: `filter${slot}`, slot, ...(slots.length > 1 && { remove }) });
  });
  const free = SLOTS.filter((slot) => !slots.includes(slot)).slice(0, 1);
  const look = { kind: "quiet", icon: "plus", isDisabled: free.length === 0 } as const;
  return [rows, textButton("Add filter", () => setSlots([...slots, ...free]), look)];
}

/** Makes the lists Start and Order follow the one that has changed. Returns the kind of start. */
function alignStart(element: HTMLFormElement, changed: EventTarget | null): string {
  const [start, order] = ["start", "order"].map((name) => element.elements.namedItem(name));
  if (!(start instanceof HTMLSelectElement && order instanceof HTMLSelectElement)) return "";
  const [kind = "", implied] = start.value.split(" ");
  if (implied === undefined) return "";
  if (changed === start) order.value = implied;
  else start.value = `${kind} ${order.value}`;
  return kind;
}

interface SearchFormProps {
  readonly query: RecordQuery;
  readonly partitions: number;
  readonly isLive: boolean;
}

export function SearchForm({ query, partitions, isLive }: SearchFormProps): VNode {
  const { timeMs, offset } = query;
  const initialStart = timeMs !== undefined ? "time" : offset !== undefined ? "offset" : "";
  const [start, setStart] = useState(initialStart);
  const ref = useRef<HTMLFormElement>(null);
  const [rows, addButton] = useFilterRows(() => ref.current as HTMLFormElement);
  const onChange = ({ currentTarget, target }: Event): void => {
    const element = currentTarget as HTMLFormElement;
    setStart(alignStart(element, target));
    // The fields that depend on a changed list must be rendered before the form is read.
    if (target instanceof HTMLSelectElement) setTimeout(() => apply(element));
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    apply(event.currentTarget as HTMLFormElement);
    reloadRecords();
  };
  const time = timeMs === undefined ? "" : localIso(timeMs).slice(0, 19);
  return form(
    { ref, class: "toolbar record-search", role: "search", onChange, onSubmit },
    div("filters", rows),
    div(
      "row",
      addButton,
      rows.length > 1 && picker(["match", "Match"], MATCHES, query.match ?? "all"),
    ),
    div(
      "row",
      partitionPicker(partitions, query.partition),
      !isLive && picker(["order", "Order"], ORDERS, query.order),
      !isLive &&
        picker(["start", "Start"], STARTS, initialStart && `${initialStart} ${query.order}`),
      !isLive &&
        start === "time" &&
        box(["time", "Local time"], time, { type: "datetime-local", step: 1 }),
      !isLive &&
        start === "offset" &&
        box(["offset", "Offset"], offset, { type: "number", min: 0 }),
      button({ type: "submit", class: "button" }, "Apply"),
    ),
  );
}
