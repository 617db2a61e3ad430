// One picture of `top`: a summary, and the tables of a view within the available lines. Pure.

import { sizeText } from "@odradek/operations/texts";
import type { TopSample } from "@odradek/operations/top/sample";
import { sumOfRates } from "@odradek/operations/traffic/rates";
import { type TableName, type TopTableOptions, TABLES, tableLines } from "./tables.ts";

export const VIEWS = ["all", ...TABLES] as const;
export type View = (typeof VIEWS)[number];

export function tablesOf(view: View): readonly TableName[] {
  return view === "all" ? TABLES : [view];
}

export interface FrameOptions extends TopTableOptions {
  readonly view: View;
  /** The number of lines; Infinity if only `limit` applies. */
  readonly height: number;
}

export function frameLines(sample: TopSample, options: FrameOptions): string[] {
  const { view, limit, height, paint } = options;
  const notes = [...(sample.unknown ?? []).map(({ message }) => message), ...sample.notes];
  const lines = [summaryOf(sample), ...notes.map((note) => paint("warning", note))];
  // Among several tables, an empty one is left out.
  const tables = tablesOf(view).filter((name) => view !== "all" || countOf(sample, name) > 0);
  // A table also needs a blank line and its titles.
  const rowsMax = height - lines.length - 2 * tables.length;
  const wanted = tables.map((name) => Math.min(countOf(sample, name), limit));
  const granted = fairShares(wanted, rowsMax);
  for (const [i, name] of tables.entries()) {
    const rows = granted[i] ?? 0;
    if (rows === 0 && view === "all") continue;
    const [titles = "", ...body] = tableLines(sample, name, { ...options, limit: rows });
    const more = countOf(sample, name) - rows;
    lines.push("", titles, ...body);
    if (more > 0 && height === Infinity) lines.push(`(${more} more; --limit 0 shows all)`);
  }
  return lines;
}

function countOf(sample: TopSample, name: TableName): number {
  return sample[name]?.length ?? 0;
}

/** Deals out `total` in turns, so that a short table leaves its lines to the others. */
function fairShares(wanted: readonly number[], total: number): number[] {
  if (total === Infinity) return [...wanted];
  const shares = wanted.map(() => 0);
  let left = total;
  for (let round = 0; left > 0 && wanted.some((count) => count > round); round++) {
    for (const [i, count] of wanted.entries()) {
      if (count > round && left-- > 0) shares[i] = round + 1;
    }
  }
  return shares;
}

function summaryOf({ timeMs, brokers, partitions }: TopSample): string {
  const offline = partitions.filter(({ leader }) => leader === null).length;
  const live = brokers.filter(({ state }) => state === "live").length;
  const { recordsInRate: records, bytesInRate, bytesOutRate } = sumOfRates(brokers);
  return [
    `${new Date(timeMs).toTimeString().slice(0, 8)}  ${live} of ${brokers.length} brokers live`,
    ...(offline === 0 ? [] : [`${offline} partition${offline === 1 ? "" : "s"} offline`]),
    ...(records === null ? [] : [`${Math.round(records).toLocaleString("en-US")} records/s`]),
    ...(bytesInRate === null ? [] : [`${sizeText(bytesInRate)}/s in`]),
    ...(bytesOutRate === null ? [] : [`${sizeText(bytesOutRate)}/s out`]),
  ].join(", ");
}
