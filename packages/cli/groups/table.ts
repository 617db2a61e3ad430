// Tables as Kafka's tools print them: columns as wide as their longest value, but not less than
// usual, and padded to the end.

import { onOneLine } from "@odradek/base/texts/one_line";
import type { Look } from "../looks.ts";
import type { Terminal } from "../terminal.ts";

export interface Column {
  readonly title: string;
  /** At least. */
  readonly width: number;
  /** Of the last column: nothing is padded. */
  readonly isRagged?: boolean;
  /** Longer values stand out. */
  readonly isFixed?: boolean;
}

export type Cell = string | number | Marked;
export type TableRow = readonly Cell[];

/** A value that people should see. */
export interface Marked {
  readonly value: string | number;
  readonly look: Look;
}

function textOf(cell: Cell | undefined): string {
  return onOneLine(typeof cell === "object" ? `${cell.value}` : `${cell}`);
}

export function printTable(
  terminal: Terminal,
  columns: readonly Column[],
  rows: readonly TableRow[],
): void {
  const widths = columns.map(({ width, isFixed = false }, i) =>
    isFixed ? width : rows.reduce((max, row) => Math.max(max, textOf(row[i]).length), width)
  );
  const padded = (row: TableRow): string[] =>
    row.map((cell, i) => {
      const text = textOf(cell);
      return columns[i]?.isRagged === true ? text : text.padEnd(widths[i] ?? 0);
    });
  terminal.print(terminal.paint("title", padded(columns.map(({ title }) => title)).join(" ")));
  for (const row of rows) {
    const cells = padded(row).map((text, i) => {
      const cell = row[i];
      return typeof cell === "object" ? terminal.paint(cell.look, text) : text;
    });
    terminal.print(cells.join(" "));
  }
}

/** What is not known, or is not there. */
export const NONE = "-";
