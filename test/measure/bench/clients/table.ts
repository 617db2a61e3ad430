// The results as a table of Markdown, one for each metric: medians, and how clients compare.

import { type Results, type Row, type Spread, spreadOf } from "../results.ts";
import { spreadText } from "../table.ts";
import type { Comparison } from "./comparisons.ts";

export function clientTables(
  { subjects, rows }: Results,
  comparisons: readonly Comparison[],
): string {
  const metrics = new Set(rows.map(({ metric }) => metric));
  return Array.from(metrics, (metric) => {
    const heads = [metric, ...subjects, ...comparisons.map(({ name }) => name)];
    const lines = rows
      .filter((row) => row.metric === metric)
      .map((row) => [
        row.row,
        ...subjects.map((subject) => spreadText(spreadOf(row.figures[subject]))),
        ...comparisons.map((comparison) => spreadText(ratioToBest(row, comparison))),
      ]);
    return markdown([heads, ...lines]);
  }).join("\n\n");
}

/** Round by round: what disturbs a round disturbs all. */
export function ratioToBest(
  { figures, metric }: Row,
  { own, others }: Pick<Comparison, "own" | "others">,
): Spread | undefined {
  const best = metric === "records/s" ? Math.max : Math.min;
  const ratios = (figures[own] ?? []).map((value, round) => {
    const known = others
      .map((other) => figures[other]?.[round] ?? null)
      .filter((one) => one !== null);
    return value === null || known.length === 0 ? null : value / best(...known);
  });
  return spreadOf(ratios);
}

function markdown([heads = [], ...lines]: readonly (readonly string[])[]): string {
  const widths = heads.map((head, i) =>
    Math.max(head.length, ...lines.map((line) => line[i]?.length ?? 0)),
  );
  const text = (line: readonly string[]): string =>
    `| ${line.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join(" | ")} |`;
  return [
    text(heads),
    `|${widths.map((width) => "-".repeat(width + 2)).join("|")}|`,
    ...lines.map(text),
  ].join("\n");
}
