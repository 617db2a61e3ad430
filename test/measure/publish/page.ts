// Renders a table of BENCHMARKS.md, and finds its place between two marker comments.

import type { RowReport } from "../../harness/verdicts.ts";
import { markdownTable } from "../bench/table.ts";

export const PAGE = "BENCHMARKS.md";

export interface CaseReport extends RowReport {
  readonly caseName: string;
}

export interface Provenance {
  readonly version: string;
  readonly commit: string;
  readonly machine: string;
  /** Without the table's name. */
  readonly command: string;
}

/** The table, its caption and its notes. Throws if the reports do not form one valid table. */
export function renderTable(table: string, all: readonly CaseReport[], from: Provenance): string {
  const reports = all.filter((report) => report.table === table);
  const hasSeveralCases = new Set(reports.map(({ caseName }) => caseName)).size > 1;
  const rows = reports.flatMap(({ rows, caseName }) =>
    rows.map((row) => (hasSeveralCases ? { ...row, case: `\`${caseName}\`` } : row)),
  );
  checkRows(table, rows);
  const kafkas = [...new Set(reports.flatMap(({ kafka }) => (kafka ? [`Kafka ${kafka}`] : [])))];
  if (kafkas.length > 1) throw new Error(`Table ${table} mixes ${kafkas.join(" and ")}`);
  const software = [`Odradek ${from.version} (\`${from.commit}\`)`, ...kafkas].join(" and ");
  const caption = `*${software} on ${from.machine}: \`${from.command} ${table}\`*`;
  const notes = reports.flatMap((report) => report.notes ?? []).join("\n");
  return [markdownTable(rows), caption, notes].join("\n\n").trimEnd();
}

function checkRows(table: string, rows: RowReport["rows"]): void {
  if (rows[0] === undefined) throw new Error(`Table ${table} has no rows`);
  const columns = Object.keys(rows[0]).join();
  for (const row of rows) {
    const isValid =
      Object.keys(row).join() === columns &&
      !Object.values(row).some((cell) => /NaN|Infinity|∞|undefined|[|\n]/.test(cell));
    if (!isValid) throw new Error(`Table ${table} has an invalid row: ${JSON.stringify(row)}`);
  }
}

/** The text before, between and after a table's markers. */
export function splitPage(page: string, table: string): [string, string, string] {
  const opening = `<!-- ${table}: replaced by bench publish -->`;
  const closing = `<!-- end of ${table} -->`;
  const [start, end] = [page.indexOf(opening) + opening.length, page.indexOf(closing)];
  if (!page.includes(opening) || end < start) {
    throw new Error(`${PAGE} lacks the markers "${opening}" and "${closing}"`);
  }
  return [page.slice(0, start), page.slice(start, end), page.slice(end)];
}

export function replaceTable(page: string, table: string, text: string): string {
  const [before, , after] = splitPage(page, table);
  return `${before}\n\n${text}\n\n${after}`;
}
