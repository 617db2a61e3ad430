// Formats metrics as text for Prometheus.

import { setImmediate } from "node:timers/promises";
import { type Metric, Registry } from "prom-client";
import { type Family, labelText, type Rows, type Series } from "./family.ts";
import type { BodyPart } from "./http.ts";

export const CONTENT_TYPE = Registry.PROMETHEUS_CONTENT_TYPE;

/** The number of rows whose lines are made and kept together. */
const TOGETHER = 500;
/** Time after the last scrape at which kept lines are dropped. */
const KEPT_MS = 120_000;

/** All rows of a family, and their lines in UTF-8, `TOGETHER` in each part. */
interface Told {
  readonly rows: Rows;
  readonly parts: readonly Uint8Array[];
}

/**
 * Makes the text of each scrape. Most partitions are idle between two scrapes, so that the lines of
 * families with many series are kept, and made again only where a value has changed.
 */
export class MetricsText {
  #told = new Map<string, Told>();
  /** The HELP and TYPE lines, by name. */
  readonly #headers = new Map<string, string>();
  #forgetting: NodeJS.Timeout | undefined;

  /** The whole text in memory, as parts in UTF-8. */
  async of(families: readonly Family[]): Promise<Uint8Array[]> {
    const parts: Uint8Array[] = [];
    for (const part of await this.body(families)) {
      if (typeof part !== "function") {
        parts.push(part);
        continue;
      }
      for (const lines of part()) {
        parts.push(Buffer.from(lines));
        await setImmediate();
      }
    }
    return parts;
  }

  /** The text as the body of a response. Families without series are left out. */
  async body(families: readonly Family[]): Promise<BodyPart[]> {
    this.#forgetLater();
    const parts: BodyPart[] = [];
    for (const family of families) {
      const { name, rows, series } = family;
      const samples = sampleLines(family);
      const hasSeries = series !== undefined && series().next().done !== true;
      // A family whose values are unknown is still declared, for tools that list metric names.
      if (!hasSeries && family.samples.length + (rows?.labels.length ?? 0) === 0) continue;
      const header = this.#headers.get(name) ?? (await headerOf(family));
      this.#headers.set(name, header);
      parts.push(Buffer.from(`${parts.length > 0 ? "\n" : ""}${header}\n${samples}`));
      if (hasSeries) parts.push(() => chunksOf(name, series()));
      if (rows === undefined) continue;
      parts.push(...this.#partsOf(name, rows));
      // Other work gets its turn after each family with many series.
      if (rows.labels.length > TOGETHER) await setImmediate();
    }
    return parts;
  }

  #partsOf(name: string, rows: Rows): readonly Uint8Array[] {
    const last = this.#told.get(name);
    const parts: Uint8Array[] = [];
    for (let from = 0; from < rows.labels.length; from += TOGETHER) {
      const kept = last?.parts[parts.length];
      const isKept = kept !== undefined && last !== undefined && isSame(last.rows, rows, from);
      parts.push(isKept ? kept : Buffer.from(linesOf(name, rows, from)));
    }
    this.#told.set(name, { rows, parts });
    return parts;
  }

  #forgetLater(): void {
    clearTimeout(this.#forgetting);
    // The timer must not keep a stopping node alive.
    this.#forgetting = setTimeout(() => this.#told.clear(), KEPT_MS).unref();
  }
}

async function headerOf({ name, help, type }: Family): Promise<string> {
  const registry = new Registry();
  const metric = { name, get: () => Promise.resolve({ name, help, type, values: [] }) };
  registry.registerMetric(metric as unknown as Metric);
  return (await registry.getSingleMetricAsString(name)).trimEnd();
}

function sampleLines({ name, samples }: Family): string {
  let lines = "";
  for (const { labels, value, suffix = "" } of samples) {
    if (Number.isNaN(value)) continue;
    let text = "";
    for (const key in labels) text += `${text && ","}${labelText(key, labels[key] ?? "")}`;
    const number = Number.isFinite(value) ? value : `${value < 0 ? "-" : "+"}Inf`;
    lines += `${name}${suffix}${text && `{${text}}`} ${number}\n`;
  }
  return lines;
}

/** Whether the rows of one part are unchanged. */
function isSame(before: Rows, now: Rows, from: number): boolean {
  const end = Math.min(from + TOGETHER, now.labels.length);
  if (end !== Math.min(from + TOGETHER, before.labels.length)) return false;
  for (let i = from; i < end; i++) {
    const value = now.values[i];
    if (value !== before.values[i] && !Object.is(value, before.values[i])) return false;
    if (before.labels[i] !== now.labels[i]) return false;
  }
  return true;
}

function* chunksOf(name: string, series: Series): Generator<string> {
  let [lines, count] = ["", 0];
  for (const [labels, value] of series) {
    lines += `${name}{${labels}} ${value}\n`;
    if (++count % TOGETHER > 0) continue;
    yield lines;
    lines = "";
  }
  if (lines !== "") yield lines;
}

/** Makes lines without the library, which would take ten times as long. */
function linesOf(name: string, { labels, values }: Rows, from: number): string {
  let lines = "";
  const end = Math.min(from + TOGETHER, labels.length);
  for (let i = from; i < end; i++) {
    if (!Number.isNaN(values[i])) lines += `${name}{${labels[i]}} ${values[i]}\n`;
  }
  return lines;
}
