// The metrics of one run, and which of them describe the broker rather than the driver.

import {
  bottleneckOf,
  isClientSaturated,
  keptRate,
  type WorkloadResult,
} from "@odradek/cli/perf/workload/result";
import { Collected, type Figures, type Row } from "../results.ts";
import { numberText } from "../table.ts";

export interface Run {
  readonly workload: string;
  readonly subject: string;
  /** From 0. */
  readonly round: number;
  /** Null if the run failed. */
  readonly result: WorkloadResult | null;
}

export const CPU = "CPU s/GB";
export const P99 = "end-to-end p99 ms";
export const MEMORY = "memory MB";
export const DELIVERED = "delivered MB/s";
export const JIT = "JVM compiler % of CPU";

/** Above this share of the target rate, the run was catching up after a stall. */
const MAX_RATE_SHARE = 1.1;

interface Problem {
  readonly text: string;
  /** Matches the names of the metrics that must not be compared. */
  readonly invalidates: RegExp;
}

const [ALL, LATENCY, SPEED] = [/./, / ms$/, / (ms|MB\/s)$/];

export function problemOf({ result }: Run): Problem | undefined {
  if (result === null) return { text: "run failed", invalidates: ALL };
  const isDriver = bottleneckOf(result) === "client";
  const maxRate = MAX_RATE_SHARE * (result.targetRecordsPerSecond ?? Number.POSITIVE_INFINITY);
  if (!keptRate(result) || result.consumedRecordsPerSecond > maxRate) {
    return { text: `${isDriver ? "driver" : "broker"} missed the rate`, invalidates: ALL };
  }
  if (isClientSaturated(result)) {
    // At a fixed rate, a saturated driver sends fewer and larger requests than the workload has.
    const isUnlimited =
      result.targetRecordsPerSecond === null || result.backlogMbPerSecond !== null;
    return { text: "driver saturated", invalidates: isUnlimited ? SPEED : ALL };
  }
  return isDriver ? { text: "driver sent late", invalidates: LATENCY } : undefined;
}

/** The share of its rate for a workload's next round: halved until one round was comparable. */
export function adaptedShare(runs: readonly Run[]): number {
  let share = 1;
  for (const round of Map.groupBy(runs, (run) => run.round).values()) {
    if (round.every((run) => problemOf(run)?.invalidates !== ALL)) break;
    share /= 2;
  }
  return share;
}

/** Leaves out the runs whose workload was later repeated at a lower rate. */
export function atFinalRates(runs: readonly Run[]): Run[] {
  const rateOf = (run: Run) => run.result?.targetRecordsPerSecond;
  const rates = new Map(runs.filter((run) => run.result).map((run) => [run.workload, rateOf(run)]));
  return runs.filter((run) => run.result === null || rateOf(run) === rates.get(run.workload));
}

export function rowsOf(runs: readonly Run[], which: "all" | "valid"): Row[] {
  const collected = new Collected();
  for (const run of atFinalRates(runs)) {
    if (run.result === null) continue;
    const invalid = which === "valid" ? problemOf(run)?.invalidates : undefined;
    const metrics = Object.entries(metricsOf(run.result)).filter(([name]) => !invalid?.test(name));
    collected.add(run.workload, run, Object.fromEntries(metrics));
  }
  return collected.rows;
}

export function summaryOf(run: Run): string {
  return Object.entries(run.result === null ? {} : metricsOf(run.result))
    .filter(([name]) => [CPU, P99, MEMORY, DELIVERED, JIT, "client busy %"].includes(name))
    .map(([name, value]) => `${name}: ${numberText(value)}`)
    .concat(problemOf(run)?.text.toUpperCase() ?? [])
    .join(", ");
}

function metricsOf(result: WorkloadResult): Figures {
  const { broker, ackMs, endToEndMs } = result;
  const cpuSeconds = broker === null ? 0 : broker.userSeconds + broker.kernelSeconds;
  const delivered = result.consumedMbPerSecond + (result.backlogMbPerSecond ?? 0);
  const metrics = {
    [CPU]: delivered > 0 ? (1000 * cpuSeconds) / (delivered * result.seconds) : null,
    "CPU µs/batch": broker?.cpuMicrosPerBatch,
    "kernel % of CPU": broker && cpuSeconds > 0 ? (100 * broker.kernelSeconds) / cpuSeconds : null,
    [JIT]: broker?.jvmCompilerSeconds ? (100 * broker.jvmCompilerSeconds) / cpuSeconds : null,
    [MEMORY]: broker?.memoryMb,
    [DELIVERED]: delivered,
    "produced MB/s": result.mbPerSecond,
    "consumed MB/s": result.consumedMbPerSecond,
    "backlog MB/s": result.backlogMbPerSecond,
    "ack p50 ms": ackMs?.p50,
    "ack p99 ms": ackMs?.p99,
    "end-to-end p50 ms": endToEndMs?.p50,
    [P99]: endToEndMs?.p99,
    "client busy %": 100 * result.client.utilization,
  };
  return Object.fromEntries(
    Object.entries(metrics).flatMap(([name, value]) =>
      typeof value === "number" ? [[name, value]] : [],
    ),
  );
}
