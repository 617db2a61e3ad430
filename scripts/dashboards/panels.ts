// The kinds of panels that our dashboards have, as Grafana (11 and newer) wants them. A dashboard
// is lines of panels; `dashboard.ts` gives them their places.

import { needsCurrentMetadata } from "@odradek/node/metrics/families/staleness";

export interface Query {
  readonly expr: string;
  /** What a series is called: text, and labels as `{{broker}}`. */
  readonly legend: string;
}

/** A panel without its id and place. */
export interface Panel {
  readonly title: string;
  readonly type: string;
  readonly targets: readonly object[];
  /** In Grafana's units, of which 30 are about a third of a screen. */
  readonly height: number;
  readonly [key: string]: unknown;
}

export interface Looks {
  /** One of Grafana's: `bytes`, `Bps`, `ops`, `ms`, `s`, `percentunit`, `short`, … */
  readonly unit?: string;
  /** A sentence for those who ask what they see. */
  readonly about?: string;
}

export interface StatLooks extends Looks {
  /** Which numbers are green; the others are red. Without it nothing is coloured. */
  readonly good?: "none" | "one" | "some";
}

// biome-ignore lint/suspicious/noTemplateCurlyInString: Grafana fills it in
export const SOURCE = { type: "prometheus", uid: "${datasource}" };

/** What is appended to a query whose series may be missing: one 0 if there is none at all. */
export const ELSE_ZERO = " or on() vector(0)";

/** A missing rate or count is 0. A missing lag, duration or cluster state is unknown. */
function withoutData(title: string, expr: string, { unit, good }: StatLooks) {
  const isState = good === "none" || expr.split(/\W+/).some(needsCurrentMetadata);
  const isUnknown = isState || unit === "s" || unit === "ms" || /\bLag\b/.test(title);
  return isUnknown ? { fallback: "", noValue: "n/a" } : { fallback: ELSE_ZERO, noValue: "0" };
}

/** The series of a metric that the variables choose; `matchers` are further ones. */
export function of(metric: string, matchers = ""): string {
  const more = matchers === "" ? "" : `,${matchers}`;
  return `${metric}{cluster="$cluster",broker=~"$broker"${more}}`;
}

/** How much a counter grows in a second. */
export function rate(metric: string, matchers = ""): string {
  return `rate(${of(metric, matchers)}[$__rate_interval])`;
}

/** A line for each broker. */
export function byBroker(expr: string): Query {
  return { expr: `sum by (broker) (${expr})`, legend: "{{broker}}" };
}

const STEPS: Record<NonNullable<StatLooks["good"]>, readonly object[]> = {
  none: [{ color: "green", value: null }, { color: "red", value: 1 }],
  one: [
    { color: "red", value: null },
    { color: "green", value: 1 },
    { color: "red", value: 2 },
  ],
  some: [{ color: "red", value: null }, { color: "green", value: 1 }],
};

/** One number. */
export function stat(title: string, expr: string, looks: StatLooks = {}): Panel {
  const steps = looks.good === undefined ? [{ color: "text", value: null }] : STEPS[looks.good];
  const { fallback, noValue } = withoutData(title, expr, looks);
  return {
    ...head(title, "stat", looks),
    height: 4,
    // Over a range, the last known value would stay on display.
    targets: [{
      ...target({ expr: expr + fallback, legend: title }, 0),
      ...(fallback === "" && { instant: true, range: false }),
    }],
    fieldConfig: {
      defaults: {
        unit: looks.unit ?? "short",
        noValue,
        color: { mode: "thresholds" },
        thresholds: { mode: "absolute", steps },
      },
      overrides: [],
    },
    options: {
      colorMode: "value",
      graphMode: "area",
      justifyMode: "auto",
      orientation: "auto",
      textMode: "value",
      wideLayout: true,
      showPercentChange: false,
      percentChangeColorMode: "standard",
      reduceOptions: { calcs: ["lastNotNull"], fields: "", values: false },
    },
  };
}

/** Lines over time. */
export function graph(title: string, queries: readonly Query[], looks: Looks = {}): Panel {
  const { fallback, noValue } = withoutData(title, queries[0]?.expr ?? "", looks);
  return {
    ...head(title, "timeseries", looks),
    height: 8,
    targets: queries.map((query, i) =>
      target({ ...query, expr: i === 0 ? query.expr + fallback : query.expr }, i)
    ),
    fieldConfig: {
      defaults: {
        unit: looks.unit ?? "short",
        noValue,
        min: 0,
        color: { mode: "palette-classic" },
        custom: { drawStyle: "line", fillOpacity: 10, lineWidth: 1, showPoints: "auto" },
      },
      overrides: [],
    },
    options: {
      legend: { calcs: [], displayMode: "list", placement: "bottom", showLegend: true },
      tooltip: { mode: "multi", sort: "desc" },
    },
  };
}

export interface Column extends Looks {
  readonly name: string;
  readonly expr: string;
}

/** The present, a row for each combination of `labels`, which the queries must have left. */
export function table(
  title: string,
  labels: Readonly<Record<string, string>>,
  columns: readonly Column[],
): Panel {
  // Grafana's names for the values of one query, and of several.
  const values = columns.map((
    { name },
    i,
  ) => [columns.length > 1 ? `Value #${refId(i)}` : "Value", name]);
  return {
    ...head(title, "table", {}),
    height: 9,
    targets: columns.map(({ expr, name }, i) => ({
      ...target({ expr, legend: name }, i),
      format: "table",
      instant: true,
      range: false,
    })),
    fieldConfig: {
      defaults: { noValue: "n/a", custom: { align: "auto", filterable: true } },
      overrides: columns.flatMap(({ name, unit }) =>
        unit === undefined ? [] : [{
          matcher: { id: "byName", options: name },
          properties: [{ id: "unit", value: unit }],
        }]
      ),
    },
    options: { cellHeight: "sm", frameIndex: 0, showHeader: true, sortBy: [] },
    transformations: [
      { id: "merge", options: {} },
      {
        id: "organize",
        options: {
          excludeByName: { Time: true },
          indexByName: {},
          renameByName: { ...labels, ...Object.fromEntries(values) },
        },
      },
    ],
  };
}

function head(title: string, type: string, { about }: Looks) {
  const description = about === undefined ? {} : { description: about };
  return { title, type, datasource: SOURCE, ...description };
}

function target({ expr, legend }: Query, i: number): object {
  return {
    refId: refId(i),
    datasource: SOURCE,
    editorMode: "code",
    expr,
    legendFormat: legend,
    range: true,
  };
}

function refId(i: number): string {
  return String.fromCharCode("A".charCodeAt(0) + i);
}
