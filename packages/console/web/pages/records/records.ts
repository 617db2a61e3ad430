// The records of a topic: a search in either direction, or a live tail.

import type { ComponentChild, VNode } from "preact";
import { useEffect } from "preact/hooks";
import type { ContentView, RecordView } from "../../../server/records/view.ts";
import { action, badge, muted, status, textButton } from "../../components/basics.ts";
import { commandBlock, highlighted } from "../../components/code.ts";
import { emptyState, errorNotice, errorState, loading, notice } from "../../components/states.ts";
import { dataTable, type TableColumn } from "../../components/table.ts";
import { useQuery } from "../../lib/api.ts";
import { a, div, h, section, span } from "../../lib/dom.ts";
import { count, plural, timestamp } from "../../lib/format.ts";
import { looksLikeJson } from "../../lib/json.ts";
import { setParams, useUrl, withParams } from "../../lib/router.ts";
import { produceCommand } from "../topic_actions.ts";
import { RecordDrawer, stateBadge, withoutColors } from "./detail.ts";
import { displayOf, displayTools, useRememberedDisplay } from "./display.ts";
import { exportRecords, resendLetters } from "./export.ts";
import {
  type ListedRecord,
  type RecordFeed,
  type RecordQuery,
  reloadRecords,
  usePages,
} from "./loading.ts";
import { queryOf, SearchForm, searchFormKey } from "./search.ts";
import { useTail } from "./tail.ts";

/** More does not fit into a row of a wide screen. */
const PREVIEW_LENGTH = 200;
const UNREAD = "could not be read this far within the limit of one request";

export function Records({
  topic,
  partitions,
  isReadOnly,
}: {
  readonly topic: string;
  readonly partitions: number;
  readonly isReadOnly: boolean;
}): VNode {
  const url = useUrl();
  const query = queryOf(topic, url);
  useRememberedDisplay(topic, url, query.filters !== undefined);
  const isLive = url.searchParams.has("live");
  const [, partition, offset] = /^(\d+)-(\d+)$/.exec(url.searchParams.get("record") ?? "") ?? [];
  return section(
    "card records",
    h(SearchForm, { key: searchFormKey(url), query, partitions, isLive }),
    h(isLive ? Tail : Pages, { query }),
    offset &&
      h(RecordDrawer, {
        ...displayOf(topic, url),
        isReadOnly,
        partition: Number(partition),
        offset: Number(offset),
      }),
  );
}

function preview(content: ContentView | null): ComponentChild {
  if (content === null) return muted("null");
  const text = withoutColors(content.payload ?? content.text).slice(0, PREVIEW_LENGTH);
  if (content.encoding === "hex") return muted(`0x${text}`);
  return looksLikeJson(text) ? highlighted(text) : text;
}

/** The link covers its whole row. */
function recordLink({ partition, offset, timestamp: timeMs }: RecordView): VNode {
  const text = timestamp(timeMs);
  const name = `${text}, partition ${partition}, offset ${offset}`;
  return a(
    {
      "class": "row-link",
      "href": withParams({ record: `${partition}-${offset}` }),
      "aria-label": name,
      "data-replace": true,
    },
    text,
  );
}

const COLUMNS: readonly TableColumn<RecordView>[] = [
  { title: "Time", cell: recordLink },
  { title: "Partition", class: "number wide", cell: ({ partition }) => partition },
  { title: "Offset", class: "number wide", cell: ({ offset }) => count(offset) },
  {
    title: "Key",
    class: "wide",
    cell: ({ key }) =>
      div("row tight", decodingBadge(key), span("clipped mono record-key", preview(key))),
  },
];

function decodingBadge(content: ContentView | null): ComponentChild {
  const hasFailed = content?.note !== undefined && content.encoding !== "json";
  return hasFailed && badge("Not decoded", "warning");
}

function withBadges(
  { value, state, source, gap = 0 }: ListedRecord,
  ...content: ComponentChild[]
): VNode {
  const letter = source && badge("Dead letter", "warning");
  const skipped = gap > 0 && badge(`After ${count(gap)} skipped`, "warning");
  return div("row tight", skipped, stateBadge(state), letter, decodingBadge(value), ...content);
}

const VALUE_COLUMN: TableColumn<RecordView> = {
  title: "Value",
  class: "fill",
  cell: (row) =>
    withBadges(
      row,
      row.value?.payload !== undefined && badge("payload"),
      span("clipped mono", preview(row.value)),
    ),
};

function fieldColumn(path: string, i: number, all: readonly string[]): TableColumn<RecordView> {
  const cell = (row: RecordView): VNode => {
    // A record without any of the fields shows its value, so that it does not look empty.
    const isOther = i === all.length - 1 && row.fields?.every((one) => one === null);
    const other = row.value === null ? badge("Tombstone") : preview(row.value);
    const content = span("clipped mono", row.fields?.[i] ?? muted(isOther ? other : "–"));
    return i === 0 ? withBadges(row, content) : content;
  };
  return { title: path, class: i === all.length - 1 ? "fill" : "", cell };
}

function feedView(
  { records, error, offline = 0, behind = 0 }: RecordFeed,
  { fields }: RecordQuery,
  empty: ComponentChild,
): ComponentChild {
  if (records === undefined) return error ? errorState(error, reloadRecords) : loading();
  const columns = COLUMNS.concat(fields?.map(fieldColumn) ?? VALUE_COLUMN);
  const keyOf = ({ partition, offset }: RecordView): string => `${partition}-${offset}`;
  return [
    error && errorNotice(error),
    offline > 0 &&
      notice("warning", `${plural(offline, "partition")} without a leader could not be read.`),
    behind > 0 &&
      notice("warning", `Records may be missing here: ${plural(behind, "partition")} ${UNREAD}.`),
    records.length === 0 ? empty : dataTable(records, { label: "records", columns, keyOf }),
  ];
}

/** Shows the first records as soon as they arrive. */
function EmptyTopic({ topic }: { readonly topic: string }): VNode {
  const { data } = useQuery("records.browse", { topic, order: "newest", limit: 1 }, 2000);
  useEffect(() => {
    if (data?.records.length) reloadRecords();
  }, [data]);
  const command = commandBlock(produceCommand(topic));
  return emptyState("send", "No records yet", "Use Produce above, or run:", command);
}

/** The likely reasons why a search has found nothing. */
function hintsOf({ filters = [] }: RecordQuery, missingPaths: readonly string[]): string[] {
  const padded = filters.filter(({ value }) => value !== value.trim());
  return [
    ...missingPaths.map((path) => `No searched record has “${path}”.`),
    ...padded.map(({ value }) => `The filter “${value}” starts or ends with a space.`),
  ];
}

function Pages({ query }: { readonly query: RecordQuery }): ComponentChild {
  const feed = usePages(query);
  const { topic, filters } = query;
  const { records = [], missingPaths = [], read, unread, found, isBusy } = feed;
  const hints = hintsOf(query, read > 0 ? missingPaths : []);
  const isNarrowed = (filters ?? query.partition ?? query.timeMs ?? query.offset) !== undefined;
  const empty =
    isNarrowed || unread > 0
      ? emptyState("search", unread > 0 ? "No matches yet" : "No matching records", ...hints)
      : h(EmptyTopic, { topic });
  const progress = `searched ${count(read)} of ${plural(read + unread, "offset")}`;
  const total = filters
    ? `${count(found)} found, ${progress}`
    : `${plural(found, "record")} loaded`;
  const summary = found > records.length ? `${total}; showing the last ${records.length}` : total;
  const tools = div(
    "row",
    displayTools(query, records),
    records.some(({ source }) => source) &&
      action("Resend dead letters", () => resendLetters({ topic }), { icon: "resend" }),
    textButton("Export", () => exportRecords(query), {
      icon: "download",
      isDisabled: records.length === 0,
    }),
    textButton("Live tail", () => setParams({ live: 1 }), { icon: "play" }),
  );
  const more = textButton(filters ? "Continue the search" : "Load more", feed.loadMore, {
    isDisabled: isBusy,
  });
  return [
    div(
      "toolbar subdued",
      span({ class: "muted", role: "status" }, isBusy ? "Reading…" : summary),
      tools,
    ),
    feedView(feed, query, isBusy ? loading() : empty),
    unread > 0 && div("card-foot", muted(`${plural(unread, "offset")} left`), more),
  ];
}

function Tail({ query }: { readonly query: RecordQuery }): ComponentChild {
  const feed = useTail(query);
  const skipped = feed.skipped > 0 && badge(`${count(feed.skipped)} skipped to keep up`, "warning");
  return [
    div(
      "toolbar subdued",
      div("row", status("Live", "good"), muted(`${count(feed.received)} received`), skipped),
      div(
        "row",
        displayTools(query, feed.records ?? []),
        textButton("Stop", () => setParams({ live: undefined }), { icon: "pause" }),
      ),
    ),
    feed.isRecreated &&
      notice(
        "warning",
        "The topic was deleted and created again. These records are from the new one.",
      ),
    feedView(
      feed,
      query,
      emptyState("play", "Waiting for records", "New records appear here as they arrive."),
    ),
  ];
}
