// Plots three panels of the Exporter dashboard as SVG, using their own queries, titles and legends.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../checks/sources.ts";
import { chosen } from "../dashboards/check_queries.ts";
import { exporter } from "../dashboards/exporter.ts";
import { ELSE_ZERO, type Panel } from "../dashboards/panels.ts";

export const PLOTTED: readonly string[] = [
  "Messages in per second",
  "Messages consumed per second",
  "Lag by Consumer Group",
];

export interface Line {
  readonly name: string;
  /** Pairs of seconds since the start of the plot, and value. */
  readonly points: readonly (readonly [number, number])[];
}

interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [number, string])[];
}

const COLORS = ["#0072b2", "#d55e00", "#009e73", "#cc79a7"];
const CELL = { width: 360, height: 230 };
const AREA = { left: 50, bottom: 170, width: 290, height: 128 };

export function panelOf(title: string): Panel {
  const panels = Object.values(exporter.sections).flat(2);
  const panel = panels.find((one) => one.title === title);
  if (panel === undefined) throw new Error(`${exporter.title} has no panel "${title}"`);
  return panel;
}

/** One panel, with a value axis from 0 to a round number. */
export function plot(title: string, lines: readonly Line[], minutes: number): string {
  const highest = Math.max(0, ...lines.flatMap(({ points }) => points.map(([, value]) => value)));
  if (highest === 0) throw new Error(`"${title}" has no data: put the cluster under load`);
  const step = 2 * 10 ** Math.floor(Math.log10(highest / 2));
  const top = Math.ceil(highest / step) * step;
  const x = (seconds: number) => (AREA.left + (seconds / 60 / minutes) * AREA.width).toFixed(1);
  const y = (value: number) => (AREA.bottom - (value / top) * AREA.height).toFixed(1);
  const grid = [0, top / 2, top].map(
    (value) =>
      `<path d="M${x(0)} ${y(value)}h${AREA.width}" stroke="#ddd"/>` +
      `<text x="44" y="${y(value)}" dy="4" text-anchor="end">${+value.toPrecision(3)}</text>`,
  );
  const ticks = Array.from(
    { length: Math.floor(minutes) + 1 },
    (_, minute) => `<text x="${x(minute * 60)}" y="186" text-anchor="middle">${minute} min</text>`,
  );
  const drawn = lines.map(({ name, points }, i) => {
    const color = COLORS[i % COLORS.length];
    const path = points.map(([seconds, value]) => `${x(seconds)},${y(value)}`).join(" ");
    const left = AREA.left + (i * AREA.width) / lines.length;
    return (
      `<polyline points="${path}" fill="none" stroke="${color}" stroke-width="1.5"/>` +
      `<text x="${left.toFixed(0)}" y="208" fill="${color}">● ${name}</text>`
    );
  });
  const head = `<text x="14" y="24" font-size="12" font-weight="bold">${title}</text>`;
  return [head, ...grid, ...ticks, ...drawn].join("\n");
}

async function query(address: string, params: Record<string, string>): Promise<Series[]> {
  const response = await fetch(new URL("/api/v1/query_range", address), {
    method: "POST",
    body: new URLSearchParams(params),
    signal: AbortSignal.timeout(10_000),
  });
  if (!response.ok) throw new Error(`${params["query"]} failed: ${await response.text()}`);
  return ((await response.json()) as { data: { result: Series[] } }).data.result;
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      prometheus: { type: "string", default: "http://127.0.0.1:9090" },
      minutes: { type: "string", default: "4" },
      end: { type: "string", default: new Date().toISOString() },
    },
  });
  const minutes = Number(values.minutes);
  const end = Date.parse(values.end) / 1000;
  const start = end - minutes * 60;
  if (!(start < end)) throw new Error("Expected --minutes above 0 and --end in ISO 8601 format");
  const range = { start: `${start}`, end: `${end}`, step: "5" };
  const cells: string[] = [];
  for (const [i, title] of PLOTTED.entries()) {
    const lines: Line[] = [];
    for (const target of panelOf(title).targets) {
      const { expr, legendFormat } = target as { expr: string; legendFormat: string };
      const promql = chosen(expr.replace(ELSE_ZERO, ""));
      for (const series of await query(values.prometheus, { ...range, query: promql })) {
        if (series.metric["topic"]?.startsWith("__")) continue;
        lines.push({
          name: legendFormat.replaceAll(/\{\{(\w+)\}\}/g, (_, label) => series.metric[label] ?? ""),
          points: series.values.map(([time, value]) => [time - start, Number(value)]),
        });
      }
    }
    const drawn = plot(title, lines, minutes);
    cells.push(`<g transform="translate(${i * CELL.width})">\n${drawn}</g>`);
  }
  const size = `viewBox="0 0 ${cells.length * CELL.width} ${CELL.height}"`;
  const svg = [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="sans-serif" font-size="10">`,
    `<rect width="100%" height="100%" fill="#fff"/>`,
    ...cells,
    "</svg>\n",
  ];
  await writeFile(join(root, "docs/images/dashboard.svg"), svg.join("\n"));
}

if (import.meta.main) await main();
