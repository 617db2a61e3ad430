// Tables. The node sorts, filters and pages a list; the URL holds what it is asked for.

import type { ComponentChild, VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { PageRequest, RowPage } from "../../server/paging.ts";
import type { QueryState } from "../lib/api.ts";
import {
  button,
  classes,
  div,
  fragment,
  h,
  input,
  label,
  section,
  span,
  table,
  tbody,
  td,
  th,
  thead,
  tr,
} from "../lib/dom.ts";
import { count } from "../lib/format.ts";
import { integerParam, setParams, useUrl } from "../lib/router.ts";
import { iconButton } from "./basics.ts";
import { icon } from "./icons.ts";
import { emptyState, type Incomplete, loaded, unknownNotice } from "./states.ts";

export interface TableColumn<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChild;
  /** The field by which the node sorts. */
  readonly sort?: string;
  /** `number` aligns right, `wide` comes last on a phone, `fill` takes the spare width. */
  readonly class?: string;
}

interface TableOptions<Row> {
  readonly label: string;
  readonly columns: readonly TableColumn<Row>[];
  readonly keyOf?: (row: Row) => string | number;
  readonly paging?: PageRequest;
}

export function numberColumn<Row>(
  title: string,
  field: keyof Row & string,
  { format = count, isWide = false }: { format?: typeof count; isWide?: boolean } = {},
): TableColumn<Row> {
  const cell = (row: Row): VNode => {
    const value = row[field] as number | null;
    return span(value ? "" : "muted", format(value));
  };
  return { title, sort: field, class: classes("number", isWide && "wide"), cell };
}

export function actionsColumn<Row>(cell: (row: Row) => ComponentChild): TableColumn<Row> {
  return { title: "Actions", class: "actions", cell };
}

function headerCell<Row>(column: TableColumn<Row>, paging: PageRequest | undefined): VNode {
  const { title, sort } = column;
  const attributes = { scope: "col", class: column.class } as const;
  if (column.class === "actions") return th(attributes, span("visually-hidden", title));
  if (sort === undefined || paging === undefined) return th(attributes, title);
  const isSorted = paging.sort === sort;
  const isDescending = isSorted ? !paging.descending : column.class?.includes("number");
  const onClick = () => setParams({ sort: `${isDescending ? "-" : ""}${sort}`, page: undefined });
  const order = paging.descending ? "descending" : "ascending";
  return th(
    { ...attributes, "aria-sort": isSorted ? order : undefined },
    button({ type: "button", onClick }, title, isSorted && icon(paging.descending ? "down" : "up")),
  );
}

export function dataTable<Row>(rows: readonly Row[], options: TableOptions<Row>): VNode {
  const { columns, keyOf, paging } = options;
  const row = (one: Row, i: number): VNode =>
    tr(
      { key: keyOf?.(one) ?? i },
      columns.map((column) =>
        td({ "class": column.class, "data-label": column.title }, column.cell(one)),
      ),
    );
  return div(
    { "class": "table", "role": "group", "aria-label": options.label, "tabIndex": 0 },
    table(
      "",
      thead(
        "",
        tr(
          "",
          columns.map((one) => headerCell(one, paging)),
        ),
      ),
      tbody("", rows.map(row)),
    ),
  );
}

/** Reads the paging from the URL. A leading minus in `defaultSort` means descending. */
export function usePaging(defaultSort: string): PageRequest {
  const url = useUrl();
  const sort = url.searchParams.get("sort") ?? defaultSort;
  return {
    search: url.searchParams.get("search") ?? "",
    sort: sort.replace(/^-/, ""),
    descending: sort.startsWith("-"),
    page: Math.max(0, (integerParam(url, "page") ?? 1) - 1),
  };
}

const TYPING_MS = 150;

function SearchBox({ text, value }: { readonly text: string; readonly value: string }): VNode {
  const [typed, setTyped] = useState(value);
  // The URL follows with a delay, so only a change from elsewhere may replace what is typed.
  const written = useRef(value);
  useLayoutEffect(() => {
    if (value !== written.current) setTyped(value);
    written.current = value;
  }, [value]);
  useEffect(() => {
    if (typed === written.current) return undefined;
    const timer = setTimeout(() => {
      written.current = typed;
      setParams({ search: typed, page: undefined });
    }, TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  return label(
    "search",
    icon("search"),
    input({
      "type": "search",
      "placeholder": text,
      "aria-label": text,
      "maxLength": 1000,
      "value": typed,
      "onInput": (event) => setTyped(event.currentTarget.value),
    }),
  );
}

function pager({ page, pageSize, total, rows }: RowPage<unknown>): VNode | null {
  if (total <= pageSize) return null;
  const first = page * pageSize;
  const go = (to: number) => () => setParams({ page: to === 0 ? undefined : to + 1 });
  return div(
    "card-foot",
    span("muted", `${count(first + 1)}–${count(first + rows.length)} of ${count(total)}`),
    div(
      "row",
      iconButton("left", "Previous page", page > 0 ? go(page - 1) : undefined),
      iconButton("right", "Next page", first + rows.length < total ? go(page + 1) : undefined),
    ),
  );
}

interface ListOptions<Row> extends TableOptions<Row> {
  readonly paging: PageRequest;
  /** Controls beside the search box. */
  readonly tools?: ComponentChild;
  /** Shown if the list is empty without a search. */
  readonly empty: ComponentChild;
}

export function pagedList<Row>(
  query: QueryState<RowPage<Row> & Incomplete>,
  options: ListOptions<Row>,
): VNode {
  const { search = "" } = options.paging;
  const noMatch = emptyState("search", "No matches", `Nothing here contains “${search}”.`);
  const unknown = unknownNotice(query.data);
  const empty = unknown ? emptyState("search", `No ${options.label} are visible`) : options.empty;
  const body = (found: RowPage<Row>): ComponentChild => {
    if (found.total === 0) return search === "" ? empty : noMatch;
    return fragment(dataTable(found.rows, options), pager(found));
  };
  const searchBox = h(SearchBox, { text: `Search ${options.label}`, value: search });
  return section("card", div("toolbar", searchBox, options.tools), unknown, loaded(query, body));
}
