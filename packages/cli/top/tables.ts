// The tables of `top`: their columns, and how they fit the width of a terminal.

import { addressText } from "@odradek/base";
import { onOneLine } from "@odradek/base/texts/one_line";
import type { GroupRow } from "@odradek/operations/groups/lag_meter";
import { durationText, percent, sizeText } from "@odradek/operations/texts";
import type { BrokerRow, PartitionRow, TopicRow, TopSample } from "@odradek/operations/top/sample";
import type { TrafficRates } from "@odradek/operations/traffic/rates";
import type { Look, Paint } from "../looks.ts";

export const TABLES = ["brokers", "topics", "partitions", "groups", "clients"] as const;
export type TableName = (typeof TABLES)[number];

interface Column<Row> {
  readonly title: string;
  /** Null is shown as unknown. */
  readonly text: (row: Row) => string | null;
  /** Names are aligned to the left, and shortened if the table is too wide. */
  readonly isName?: true;
  /** If the table is too wide, columns are dropped in the descending order of this number. */
  readonly dropOrder?: number;
  readonly look?: (row: Row) => Look | undefined;
}

const countText = (count: number | null): string | null =>
  count === null ? null : Math.round(count).toLocaleString("en-US");
const rateText = (rate: number | null): string | null =>
  rate !== null && rate !== 0 && Math.abs(rate) < 10 ? rate.toFixed(1) : countText(rate);
const bytesText = (bytes: number | null): string | null =>
  bytes === null ? null : bytes === 0 ? "0" : sizeText(bytes).replace(" bytes", " B");

const BYTES: readonly Column<Omit<TrafficRates, "recordsInRate">>[] = [
  { title: "IN/s", text: (row) => bytesText(row.bytesInRate) },
  { title: "OUT/s", text: (row) => bytesText(row.bytesOutRate) },
];
const RATES: readonly Column<TrafficRates>[] = [
  { title: "RECORDS/s", text: (row) => rateText(row.recordsInRate) },
  ...BYTES,
];

const BROKERS: readonly Column<BrokerRow>[] = [
  { title: "BROKER", text: ({ id }) => `${id}`, isName: true },
  {
    title: "STATE",
    text: ({ state }) => state,
    isName: true,
    look: ({ state }) => (state === "live" ? undefined : "bad"),
  },
  ...RATES,
  { title: "LEADERS", text: (row) => countText(row.leaders), dropOrder: 2 },
  { title: "REPLICAS", text: (row) => countText(row.replicas), dropOrder: 4 },
  {
    title: "OUT-OF-SYNC",
    text: (row) => countText(row.outOfSync),
    look: ({ outOfSync }) => (outOfSync > 0 ? "warning" : undefined),
    dropOrder: 1,
  },
  { title: "SIZE", text: (row) => bytesText(row.sizeBytes), dropOrder: 3 },
  { title: "CONNS", text: (row) => countText(row.connections), dropOrder: 5 },
  { title: "RACK", text: ({ rack }) => rack, isName: true, dropOrder: 6 },
  { title: "ADDRESS", text: addressText, isName: true, dropOrder: 7 },
];

const TOPICS: readonly Column<TopicRow>[] = [
  { title: "TOPIC", text: ({ topic }) => topic, isName: true },
  ...RATES,
  { title: "PARTITIONS", text: (row) => countText(row.partitions), dropOrder: 1 },
];

const PARTITIONS: readonly Column<PartitionRow>[] = [
  { title: "PARTITION", text: ({ topic, partition }) => `${topic}-${partition}`, isName: true },
  ...RATES,
  {
    title: "OF-TOPIC",
    text: ({ share }) => (share === null ? null : percent(share)),
    dropOrder: 1,
  },
  {
    title: "LEADER",
    text: ({ leader }) => `${leader ?? "none"}`,
    look: ({ leader }) => (leader === null ? "bad" : undefined),
  },
];

/** A lag of this age is highlighted. */
const LATE_SECONDS = 60;
/** Below this age, the lag only rises and falls with the commits of a group that keeps up. */
const CURRENT_SECONDS = 10;

const atLeast = ({ isComplete }: GroupRow, text: string | null): string | null =>
  isComplete || text === null ? text : `>=${text}`;
const secondsText = (seconds: number | null): string | null =>
  seconds === null ? null : durationText(1000 * seconds);

const GROUPS: readonly Column<GroupRow>[] = [
  { title: "GROUP", text: ({ groupId }) => groupId, isName: true },
  {
    title: "LAG-TIME",
    text: (row) => atLeast(row, secondsText(row.lagSeconds)),
    look: ({ lagSeconds }) => ((lagSeconds ?? 0) >= LATE_SECONDS ? "warning" : undefined),
  },
  { title: "LAG", text: (row) => atLeast(row, countText(row.lag)) },
  {
    title: "LAG/s",
    text: ({ lagRate }) =>
      lagRate !== null && lagRate > 0 ? `+${rateText(lagRate)}` : rateText(lagRate),
  },
  { title: "RECORDS/s", text: (row) => rateText(row.consumeRate), dropOrder: 1 },
  {
    title: "CATCH-UP",
    text: (row) =>
      (row.lagSeconds ?? Infinity) < CURRENT_SECONDS ? null : secondsText(row.catchUpSeconds),
    dropOrder: 3,
  },
  { title: "STATE", text: ({ state }) => state, isName: true, dropOrder: 2 },
  { title: "TYPE", text: ({ type }) => type, isName: true, dropOrder: 5 },
  { title: "TOPICS", text: ({ topics }) => topics.join(","), isName: true, dropOrder: 4 },
];

const CLIENTS: readonly Column<TopSample["clients"][number]>[] = [
  { title: "CLIENT", text: ({ clientId }) => clientId, isName: true },
  { title: "REQUESTS/s", text: (row) => rateText(row.requestRate) },
  ...BYTES,
  {
    title: "THROTTLED",
    text: (row) => percent(Math.min(1, row.throttledRate)),
    look: ({ throttledRate }) => (throttledRate > 0 ? "warning" : undefined),
    dropOrder: 2,
  },
  { title: "CONNS", text: (row) => countText(row.connections), dropOrder: 4 },
  { title: "USER", text: (row) => row.principal.replace(/^User:/, ""), isName: true, dropOrder: 1 },
  { title: "HOST", text: ({ host }) => host, isName: true, dropOrder: 3 },
  { title: "LIBRARY", text: ({ software }) => software, isName: true, dropOrder: 5 },
];

export interface TopTableOptions {
  /** The number of rows to show. */
  readonly limit: number;
  /** In characters; Infinity shortens nothing. */
  readonly width: number;
  readonly paint: Paint;
}

/** A line of titles, and a line for each row. */
export function tableLines(sample: TopSample, name: TableName, options: TopTableOptions): string[] {
  switch (name) {
    case "brokers":
      return layOut(BROKERS, sample.brokers, options);
    case "topics":
      return layOut(TOPICS, sample.topics, options);
    case "partitions":
      return layOut(PARTITIONS, sample.partitions, options);
    case "groups":
      return layOut(GROUPS, sample.groups ?? [], options);
    case "clients":
      return layOut(CLIENTS, sample.clients, options);
  }
}

const GAP = "  ";
/** Columns of numbers are at least this wide, so that they do not move with every update. */
const RATE_WIDTH = 8;
/** Names are shortened to this width before a column is dropped. */
const NAME_WIDTH = 24;
const NAME_WIDTH_MIN = 8;

interface FilledColumn<Row> extends Column<Row> {
  readonly texts: readonly string[];
  width: number;
}

function layOut<Row>(
  columns: readonly Column<Row>[],
  all: readonly Row[],
  { limit, width, paint }: TopTableOptions,
): string[] {
  const rows = all.slice(0, limit);
  const filled = columns.map((column): FilledColumn<Row> => {
    // Clients choose their ids and group names, which must not control the terminal.
    const texts = [column.title, ...rows.map((row) => onOneLine(column.text(row) || "-"))];
    const least = column.title.endsWith("/s") ? RATE_WIDTH : 0;
    return {
      ...column,
      texts,
      width: texts.reduce((most, one) => Math.max(most, one.length), least),
    };
  });
  const shown = fitted(filled, width);
  const lineAt = (line: number, row?: Row): string =>
    shown
      .map((column, i) => {
        const text = cellText(column, line, i === shown.length - 1);
        const look = row === undefined ? undefined : column.look?.(row);
        return look === undefined ? text : paint(look, text);
      })
      .join(GAP);
  return [paint("title", lineAt(0)), ...rows.map((row, i) => lineAt(i + 1, row))];
}

function fitted<Row>(all: readonly FilledColumn<Row>[], width: number): FilledColumn<Row>[] {
  let columns = [...all];
  const widthWith = (nameWidth: number): number =>
    columns.reduce(
      (sum, one) => sum + GAP.length + (one.isName ? Math.min(one.width, nameWidth) : one.width),
      -GAP.length,
    );
  const droppable = all.filter(({ dropOrder }) => dropOrder !== undefined);
  for (const dropped of droppable.sort((a, b) => (b.dropOrder ?? 0) - (a.dropOrder ?? 0))) {
    if (widthWith(NAME_WIDTH) > width) columns = columns.filter((one) => one !== dropped);
  }
  let nameWidth = Math.min(width, Math.max(...columns.map((one) => one.width)));
  while (nameWidth > NAME_WIDTH_MIN && widthWith(nameWidth) > width) nameWidth--;
  for (const one of columns) if (one.isName) one.width = Math.min(one.width, nameWidth);
  return columns;
}

/** A long name loses its middle, since names tend to differ at their ends. */
function cellText<Row>(column: FilledColumn<Row>, line: number, isLast: boolean): string {
  const { width, isName } = column;
  const text = column.texts[line] ?? "";
  if (text.length > width) {
    const half = Math.floor((width - 1) / 2);
    return `${text.slice(0, width - 1 - half)}…${text.slice(text.length - half)}`.toWellFormed();
  }
  if (isName !== true) return text.padStart(width);
  return isLast ? text : text.padEnd(width);
}
