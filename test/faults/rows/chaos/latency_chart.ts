// A run as a picture: how long records waited, over its time, and the fault as a bar.

import type { Outcome } from "./outcome.ts";

const WIDTH = 960;
const HEIGHT = 320;
const LEFT = 60;
const TOP = 40;
const BOTTOM = 30;
/** 1 ms to 100 s, by powers of ten. */
const DECADES = 5;

/** SVG. */
export function latencyChart(outcome: Outcome): string {
  const { fault, what, faultMs, healMs, endMs, slices, unavailableMs } = outcome;
  const x = (ms: number): string => (LEFT + (ms / endMs) * (WIDTH - LEFT - 10)).toFixed(1);
  const y = (ms: number): string => {
    const decades = Math.min(Math.log10(Math.max(1, ms)), DECADES);
    return (HEIGHT - BOTTOM - (decades / DECADES) * (HEIGHT - TOP - BOTTOM)).toFixed(1);
  };
  const line = (name: string, color: string, of: (slice: Outcome["slices"][number]) => number) => {
    const points = slices.map((slice) => `${x(slice.atMs)},${y(of(slice))}`).join(" ");
    const title = `<title>${name}</title>`;
    return `<polyline points="${points}" fill="none" stroke="${color}">${title}</polyline>`;
  };
  const levels = Array.from({ length: DECADES + 1 }, (_, decade) => {
    const ms = 10 ** decade;
    const name = ms < 1000 ? `${ms} ms` : `${ms / 1000} s`;
    return (
      `<path d="M${LEFT} ${y(ms)}H${WIDTH - 10}" stroke="#ddd"/>` +
      text(name, { x: `${LEFT - 8}`, y: y(ms), anchor: "end" })
    );
  });
  const seconds = Array.from({ length: 7 }, (_, i) => (endMs * i) / 6);
  const title = `${fault}: ${what}, ${unavailableMs} ms unavailable`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" ` +
      `font-family="sans-serif" font-size="12">`,
    `<rect width="${WIDTH}" height="${HEIGHT}" fill="#fff"/>`,
    `<rect x="${x(faultMs)}" y="${TOP}" width="${Number(x(healMs)) - Number(x(faultMs))}" ` +
      `height="${HEIGHT - TOP - BOTTOM}" fill="#f8d7d4"/>`,
    ...levels,
    ...seconds.map((ms) =>
      text(`${Math.round(ms / 1000)} s`, { x: x(ms), y: `${HEIGHT - 10}`, anchor: "middle" }),
    ),
    line("p99", "#d9822b", ({ p99Ms }) => p99Ms),
    line("p50", "#2b6cb0", ({ p50Ms }) => p50Ms),
    text(title, { x: `${LEFT}`, y: "22", anchor: "start" }),
    text("p50 blue, p99 orange", { x: `${WIDTH - 10}`, y: "22", anchor: "end" }),
    "</svg>\n",
  ].join("\n");
}

function text(
  words: string,
  { x, y, anchor }: { readonly x: string; readonly y: string; readonly anchor: string },
): string {
  const safe = words.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${safe}</text>`;
}
