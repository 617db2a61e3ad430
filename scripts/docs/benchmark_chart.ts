// Draws the workload table of BENCHMARKS.md as an SVG bar chart. The table is the only copy of the
// data.

/** The table columns that are drawn, one panel each. */
const PANELS = ["CPU time", "end-to-end p99"];
/** Layout, in pixels. */
const [LEFT, TOP, ROW, BAR, PANEL, LABEL] = [100, 84, 26, 16, 390, 105];
const COLORS = { better: "#0072b2", worse: "#d55e00", level: "#777777" };
/** Measurement error: a ratio this close to 1 is drawn as a tie. */
const TOLERANCE = 0.15;

interface Ratio {
  readonly text: string;
  readonly low: number;
  readonly high: number;
}

export function chartOf(page: string): string {
  const table = /^\| workload \|.*\n(?:\|.*\n)+/m.exec(page)?.[0];
  if (table === undefined) throw new Error('No table has "workload" as its first column');
  const [header = [], , ...rows] = table.trimEnd().split("\n").map(cellsOf);
  const panels = PANELS.flatMap((title, i) => {
    const column = header.indexOf(title);
    if (column < 0) throw new Error(`The workload table has no column "${title}"`);
    const ratios = rows.map((row) => parseRatio(row[column] ?? ""));
    return panel(title, ratios, LEFT + i * PANEL);
  });
  const [width, height] = [LEFT + PANELS.length * PANEL, TOP + rows.length * ROW + 56];
  const legend = `Grey: within ${100 * TOLERANCE} % of Kafka. Pale: the range of the measurements.`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}"`,
    `  font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#222222">`,
    `<rect width="${width}" height="${height}" fill="#ffffff"/>`,
    text("Odradek ÷ Kafka, SASL_SSL and three reactors (lower is better)", [16, 28], "title"),
    ...rows.map(([name = ""], i) => text(name, [LEFT - 10, TOP + i * ROW + 13], "end")),
    ...panels,
    text(legend, [16, height - 12]),
    "</svg>\n",
  ].join("\n");
}

export function cellsOf(line: string): string[] {
  return line
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim());
}

/** Returns undefined for an empty cell. */
function parseRatio(cell: string): Ratio | undefined {
  if (cell === "") return undefined;
  const [, low, high = low] = /^(\d+(?:\.\d+)?)(?:–(\d+(?:\.\d+)?))?$/.exec(cell) ?? [];
  if (low === undefined) throw new Error(`Invalid ratio "${cell}": expected 0.5 or 0.5–0.7`);
  return { text: cell, low: Number(low), high: Number(high) };
}

function panel(title: string, ratios: readonly (Ratio | undefined)[], left: number): string[] {
  const unit = (PANEL - LABEL) / Math.max(1, ...ratios.map((ratio) => ratio?.high ?? 0));
  const [parity, bottom] = [left + Math.round(unit), TOP + ratios.length * ROW];
  const bars = ratios.flatMap((ratio, i) => {
    const y = TOP + i * ROW;
    if (ratio === undefined) return [text("no result", [left, y + 13])];
    const [low, high] = [Math.round(ratio.low * unit), Math.round(ratio.high * unit)];
    const bar = `<rect x="${left}" y="${y}" height="${BAR}" fill="${colorOf(ratio)}"`;
    return [
      `${bar} width="${high}" opacity="0.4"/>`,
      `${bar} width="${low}"/>`,
      text(ratio.text, [Math.max(left + high, parity) + 6, y + 13]),
    ];
  });
  return [
    text(title, [left, TOP - 20], "title"),
    ...bars,
    `<path d="M${parity} ${TOP - 8}V${bottom}" stroke="#222222" stroke-dasharray="4 3"/>`,
    text("Kafka = 1", [parity, bottom + 16], "middle"),
  ];
}

function colorOf({ low, high }: Ratio): string {
  const middle = (low + high) / 2;
  if (Math.abs(middle - 1) <= TOLERANCE) return COLORS.level;
  return middle < 1 ? COLORS.better : COLORS.worse;
}

function text(content: string, [x, y]: readonly [number, number], style = "start"): string {
  const look = style === "title" ? 'font-weight="bold" font-size="15"' : `text-anchor="${style}"`;
  return `<text x="${x}" y="${y}" ${look}>${content}</text>`;
}
