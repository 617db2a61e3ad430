// The records of a topic: a search in either direction, or a live tail.

import type { ComponentChild, VNode } from "preact";
import type { ContentView, RecordView } from "../../../server/records/view.ts";
import { action, badge, muted, status, textButton } from "../../components/basics.ts";
import { commandBlock, highlighted } from "../../components/code.ts";
import { emptyState, errorNotice, errorState, loading, notice } from "../../components/states.ts";
import { dataTable, type TableColumn } from "../../components/table.ts";
import { a, div, h, section, span } from "../../lib/dom.ts";
import { count, plural, timestamp } from "../../lib/format.ts";
import { looksLikeJson } from "../../lib/json.ts";
import { setParams, useUrl, withParams } from "../../lib/router.ts";
import { produceCommand } from "../topic_actions.ts";
import { RecordDrawer, stateBadge } from "./detail.ts";
import { exportRecords, resendLetters } from "./export.ts";
import { type RecordFeed, usePages, useTail } from "./loading.ts";
import { queryOf, type RecordQuery, SearchForm } from "./search.ts";

/** More does not fit into a row of a wide screen. */
const PREVIEW_LENGTH = 200;
const UNREAD = "could not be read this far within the limit of one request";

export function Records({
  topic,
  partitions,
}: {
  readonly topic: string;
  readonly partitions: number;
}): VNode {
  const url = useUrl();
  const query = queryOf(topic, url);
  const isLive = url.searchParams.has("live");
  const [, partition, offset] = /^(\d+)-(\d+)$/.exec(url.searchParams.get("record") ?? "") ?? [];
  return section(
    "card records",
    h(SearchForm, { query, partitions, isLive }),
    h(isLive ? Tail : Pages, { query }),
    offset && h(RecordDrawer, { topic, partition: Number(partition), offset: Number(offset) }),
  );
}

function preview(content: ContentView | null): ComponentChild {
  if (content === null) return muted("null");
  const text = content.text.slice(0, PREVIEW_LENGTH);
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
    },
    text,
  );
}

const COLUMNS: readonly TableColumn<RecordView>[] = [
  { title: "Time", cell: recordLink },
  { title: "Partition", class: "number wide", cell: ({ partition }) => partition },
  { title: "Offset", class: "number wide", cell: ({ offset }) => count(offset) },
  { title: "Key", class: "wide", cell: ({ key }) => span("clipped mono record-key", preview(key)) },
  {
    title: "Value",
    class: "fill",
    cell: ({ value, state, source }) =>
      div(
        "row tight",
        stateBadge(state),
        source && badge("Dead letter", "warning"),
        value?.note !== undefined && value.encoding !== "json" && badge("Not decoded", "warning"),
        span("clipped mono", preview(value)),
      ),
  },
];

function feedView(
  { records, error, offline = 0, behind = 0 }: RecordFeed,
  empty: ComponentChild,
): ComponentChild {
  if (records === undefined) return error ? errorState(error) : loading();
  const keyOf = ({ partition, offset }: RecordView): string => `${partition}-${offset}`;
  return [
    error && errorNotice(error),
    offline > 0 &&
      notice("warning", `${plural(offline, "partition")} without a leader could not be read.`),
    behind > 0 &&
      notice("warning", `Records may be missing here: ${plural(behind, "partition")} ${UNREAD}.`),
    records.length === 0
      ? empty
      : dataTable(records, { label: "records", columns: COLUMNS, keyOf }),
  ];
}

function Pages({ query }: { readonly query: RecordQuery }): ComponentChild {
  const feed = usePages(query);
  const { topic, filter } = query;
  const { records = [], read, unread, found, isBusy } = feed;
  const isNarrowed = (filter ?? query.partition ?? query.timeMs ?? query.offset) !== undefined;
  const empty =
    isNarrowed || unread > 0
      ? emptyState("search", unread > 0 ? "No matches yet" : "No matching records")
      : emptyState(
          "send",
          "No records yet",
          "Use Produce above, or run:",
          commandBlock(produceCommand(topic)),
        );
  const progress = `searched ${count(read)} of ${plural(read + unread, "offset")}`;
  const total = filter ? `${count(found)} found, ${progress}` : `${plural(found, "record")} loaded`;
  const summary = found > records.length ? `${total}; showing the last ${records.length}` : total;
  const tools = div(
    "row",
    records.some(({ source }) => source) &&
      action("Resend dead letters", () => resendLetters({ topic }), { icon: "resend" }),
    textButton("Export", () => exportRecords(query), {
      icon: "download",
      isDisabled: records.length === 0,
    }),
    textButton("Live tail", () => setParams({ live: 1 }), { icon: "play" }),
  );
  const more = textButton(filter ? "Continue the search" : "Load more", feed.loadMore, {
    isDisabled: isBusy,
  });
  return [
    div(
      "toolbar subdued",
      span({ class: "muted", role: "status" }, isBusy ? "Reading…" : summary),
      tools,
    ),
    feedView(feed, isBusy ? loading() : empty),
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
      textButton("Stop", () => setParams({ live: undefined }), { icon: "pause" }),
    ),
    feedView(
      feed,
      emptyState("play", "Waiting for records", "New records appear here as they arrive."),
    ),
  ];
}
