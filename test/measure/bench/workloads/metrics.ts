// What a window measures, and the metrics that follow from it.

import { median } from "../../../harness/statistics.ts";
import { Collected, type Figures, type Row } from "../results.ts";
import type { Usage } from "./usage.ts";

/** The work that was completed in a window. */
export interface Counts {
  readonly seconds: number;
  readonly written?: number;
  /** Records that a consumer group received; the mean if a topic has several. */
  readonly delivered?: number;
  /** Old records that another consumer read. */
  readonly backlog?: number;
  readonly scrapes?: number;
}

export type Latencies = readonly (readonly [ms: number, count: number])[];

export interface Window extends Counts, Usage {
  /** Records per second; undefined without a limit. */
  readonly targetRate?: number | undefined;
  readonly recordBytes: number;
  readonly latencies: Latencies;
  readonly driverCpuSeconds?: number;
}

/** The windows of one workload on one cluster. */
export interface Series {
  readonly workload: string;
  readonly subject: string;
  readonly warmup: Window[];
  readonly rounds: Window[];
  /** The error that ended the series. */
  failure?: string;
}

export const CPU = "CPU µs per record";
export const MEMORY = "memory MB";
export const THROUGHPUTS = ["written MB/s", "delivered MB/s", "backlog MB/s", "scrapes/s"] as const;
export const JIT_THREADS = /^C[12] Compiler/;

/** Above the maximum, the window was catching up after a stall. */
const RATE_SHARE = { min: 0.95, max: 1.1 } as const;
const WARM = { windows: 2, maxDecline: 0.03, maxJitShare: 0.05 } as const;
/** A reactor is active if it uses this share of the busiest one's CPU time. */
const MIN_ACTIVE_SHARE = 0.1;

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Records or scrapes. If consumers fall behind, writing and delivering each count half. */
export function workOf({ written, delivered, backlog = 0, scrapes = 0 }: Counts): number {
  return ((written ?? delivered ?? 0) + (delivered ?? written ?? 0)) / 2 + backlog + scrapes;
}

function cpuMicrosOf(window: Window): number {
  return (1e6 * window.cpuSeconds) / workOf(window);
}

export function keptRate(window: Window): boolean {
  const { targetRate, seconds, written = 0, delivered = 0 } = window;
  if (targetRate === undefined) return workOf(window) > 0;
  return [written, delivered]
    .map((records) => records / (targetRate * seconds))
    .every((share) => share >= RATE_SHARE.min && share <= RATE_SHARE.max);
}

/**
 * Whether the cost has stopped falling. Noise can hide a slow decline, so a JVM's compiler must be
 * nearly idle too. An overloaded broker gets larger batches, so its cost shows no trend.
 */
export function isWarm(windows: readonly Window[]): boolean {
  const recent = windows.slice(-2 * WARM.windows);
  if (recent.length < 2 * WARM.windows || !recent.every(keptRate)) return false;
  const [earlier, later] = [recent.slice(0, WARM.windows), recent.slice(WARM.windows)];
  const decline = 1 - median(later.map(cpuMicrosOf)) / median(earlier.map(cpuMicrosOf));
  return decline <= WARM.maxDecline && threadShare(later, JIT_THREADS) <= WARM.maxJitShare;
}

interface Latency {
  readonly ms: number | undefined;
  readonly samples: number;
}

export function p99Of(windows: readonly Window[]): Latency {
  return latencyOf(windows, 0.99);
}

/** Pools all windows, also those that missed the rate: leaving them out would hide stalls. */
export function latencyOf(windows: readonly Window[], quantile: number): Latency {
  const buckets = windows.flatMap(({ latencies }) => latencies).sort(([a], [b]) => a - b);
  const samples = sum(buckets.map(([, count]) => count));
  let seen = 0;
  for (const [ms, count] of buckets) {
    seen += count;
    if (seen >= quantile * samples) return { ms, samples };
  }
  return { ms: undefined, samples };
}

/** The share of the processes' CPU time that the threads with a matching name used. */
export function threadShare(usages: readonly Usage[], names: RegExp): number {
  const threads = usages.flatMap(({ threadSeconds }) => Object.entries(threadSeconds));
  const seconds = sum(threads.map(([name, used]) => (names.test(name) ? used : 0)));
  return seconds / sum(usages.map(({ cpuSeconds }) => cpuSeconds));
}

/** The `threadShare` of each reactor that has started, by its number. */
export function reactorShares(usages: readonly Usage[]): number[] {
  const names = new Set(usages.flatMap(({ threadSeconds }) => Object.keys(threadSeconds)));
  const { length } = [...names].filter((name) => /^reactor-\d+$/.test(name));
  return Array.from({ length }, (_, i) => threadShare(usages, new RegExp(`^reactor-${i}$`)));
}

/** Such as "2 (55, 45 %)": the active reactors, and their shares of all reactors' CPU time. */
export function activeReactorsText(usages: readonly Usage[]): string {
  const all = reactorShares(usages);
  const active = all.filter((share) => share >= MIN_ACTIVE_SHARE * Math.max(...all));
  const percents = active.map((share) => Math.round((100 * share) / sum(all)));
  return active.length === 0 ? "" : `${active.length} (${percents.join(", ")} %)`;
}

export function metricsOf(window: Window): Figures {
  const { seconds, recordBytes, cpuSeconds, scrapes, driverCpuSeconds } = window;
  const mbPerSecond = (records?: number) => records && (records * recordBytes) / 1e6 / seconds;
  const isUnlimited = window.targetRate === undefined;
  const metrics = {
    [CPU]: cpuMicrosOf(window),
    "kernel %": (100 * window.kernelSeconds) / cpuSeconds,
    "JIT %": 100 * threadShare([window], JIT_THREADS) || undefined,
    [MEMORY]: window.memoryMb,
    "written MB/s": isUnlimited ? mbPerSecond(window.written) : undefined,
    "delivered MB/s": isUnlimited ? mbPerSecond(window.delivered) : undefined,
    "backlog MB/s": mbPerSecond(window.backlog),
    "scrapes/s": scrapes && scrapes / seconds,
    "p99 ms": p99Of([window]).ms,
    "driver cores": driverCpuSeconds && driverCpuSeconds / seconds,
  };
  return Object.fromEntries(
    Object.entries(metrics).filter((entry): entry is [string, number] => Number.isFinite(entry[1])),
  );
}

/** The metrics of the rounds that kept their rate. A failed series has none. */
export function rowsOf(all: readonly Series[]): Row[] {
  const collected = new Collected();
  for (const { workload, subject, rounds, failure } of all) {
    if (failure !== undefined) continue;
    for (const [round, window] of rounds.entries()) {
      if (keptRate(window)) collected.add(workload, { subject, round }, metricsOf(window));
    }
  }
  return collected.rows;
}
