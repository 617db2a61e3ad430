// The README's Performance section covers every row of the tables that it summarizes.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { cellsOf } from "../../../scripts/docs/benchmark_chart.ts";
import { root } from "../../harness/folders.ts";
import { PAGE, splitPage } from "./page.ts";

const test = suite("the README's performance claims");

/** The table and column of a range, by its sentence. The first match applies. */
const CLAIMS: readonly (readonly [sentence: RegExp, table: string, column: string])[] = [
  [/spread.*RANGE[^,]* p99/, "spread", "end-to-end p99"],
  [/spread.*RANGE/, "spread", "CPU time"],
  [/RANGE \w+ \S+ CPU time/, "workloads", "CPU time"],
  [/RANGE \w+ \S+ p99/, "workloads", "end-to-end p99"],
  [/RANGE \w+ \S+ memory/, "workloads", "memory"],
  [/RANGE \w+ \S+ throughput/, "throughput", "ratio"],
];
const RANGE = /(\d+(?:\.\d+)?)(?: to |–)(\d+(?:\.\d+)?)|at most (?:a )?(half|third|quarter)/g;
const FRACTIONS: Readonly<Record<string, number>> = { half: 1 / 2, third: 1 / 3, quarter: 1 / 4 };

const read = (path: string): string => readFileSync(join(root, path), "utf8");

function problemsOf(section: string, page: string): string[] {
  const text = section.replaceAll(/\[|\]\(.*?\)/g, "").replaceAll(/\s+/g, " ");
  return text.split(". ").flatMap((sentence) =>
    [...sentence.matchAll(RANGE)].flatMap(({ 0: range, 1: low = 0, 2: high, 3: word, index }) => {
      const marked = `${sentence.slice(0, index)}RANGE${sentence.slice(index + range.length)}`;
      const [, table, column = ""] = CLAIMS.find(([pattern]) => pattern.test(marked)) ?? [];
      if (table === undefined) return [`"${range}" has no table: add it to CLAIMS`];
      const [min, max] = [Number(low), Number(high ?? FRACTIONS[word ?? ""])];
      return columnOf(splitPage(page, table)[1], column)
        .filter(([, value]) => !(value >= min && value <= max))
        .map(([row, value]) => `"${range}" omits ${row} of the table ${table}: ${value}`);
    }),
  );
}

/** An empty cell is NaN, except for the p99 of a workload without latency samples. */
function columnOf(table: string, column: string): [row: string, value: number][] {
  const [header = [], , ...rows] = table.match(/^\|.*/gm)?.map(cellsOf) ?? [];
  assert.ok(header.includes(column) && rows.length > 0, column);
  return rows
    .filter((row) => !column.endsWith("p99") || row[header.indexOf("samples")] !== "")
    .map((row) => [row[0] ?? "", Number.parseFloat(row[header.indexOf(column)] ?? "")]);
}

test("each range covers every row of its table", () => {
  const section = /^## Performance\n(.*?)^## /ms.exec(read("README.md"))?.[1] ?? "";
  assert.ok(section.match(RANGE), "the section has no range");
  assert.equal(problemsOf(section, read(PAGE)), []);
});

test("a row outside a range, a row without a result and an unknown range are found", () => {
  const [before, , after] = splitPage(read(PAGE), "workloads");
  const rows = "| a | 0.41 | 0.25 |\n| b | 0.93 | 0.26 |\n| c | 1.21 |  |";
  const page = `${before}\n| workload | CPU time | memory |\n|---|---|---|\n${rows}\n${after}`;
  const claims = "[0.42 to 0.93 of its CPU time](x), at most a quarter\nof its memory. In 1–2 s.";
  assert.equal(problemsOf(claims, page), [
    '"0.42 to 0.93" omits a of the table workloads: 0.41',
    '"0.42 to 0.93" omits c of the table workloads: 1.21',
    '"at most a quarter" omits b of the table workloads: 0.26',
    '"at most a quarter" omits c of the table workloads: NaN',
    '"1–2" has no table: add it to CLAIMS',
  ]);
});

test.run();
