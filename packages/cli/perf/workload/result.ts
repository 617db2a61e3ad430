// The result of a workload run, as `--json` prints it, and its text form.

import type { Percentiles } from "../histogram.ts";

/** MB and GB are decimal, and count record values before compression. */
export interface WorkloadResult {
  readonly workload: string;
  readonly seconds: number;
  /** Null: the workload has no rate limit. */
  readonly targetRecordsPerSecond: number | null;
  readonly recordsPerSecond: number;
  readonly mbPerSecond: number;
  /** The mean of the groups. Below `mbPerSecond`, the consumers fall behind. */
  readonly consumedMbPerSecond: number;
  readonly consumedRecordsPerSecond: number;
  readonly batchesPerSecond: number;
  /** Both latencies count from the scheduled send time. Null without a rate limit. */
  readonly ackMs: Percentiles | null;
  readonly endToEndMs: Percentiles | null;
  readonly backlogMbPerSecond: number | null;
  /** Null without --broker-pid. */
  readonly broker: BrokerCost | null;
  readonly client: {
    /** The share of the time in which the event loop was busy, from 0 to 1. */
    readonly utilization: number;
    /** How long after its scheduled time a record was passed to its producer. */
    readonly sendDelayP99Ms: number;
  };
}

export interface BrokerCost {
  readonly userSeconds: number;
  readonly kernelSeconds: number;
  /** The part of both that a JVM's JIT compiler took. It is small once the JVM is warmed up. */
  readonly jvmCompilerSeconds?: number;
  /** CPU time per GB produced, or read from the backlog. Null if there was none. */
  readonly cpuSecondsPerGb: number | null;
  readonly cpuMicrosPerBatch: number | null;
  readonly memoryMb: number;
}

export type Bottleneck = "client" | "cluster" | null;

const MAX_UTILIZATION = 0.9;
const MAX_SEND_DELAY_MS = 20;
const MIN_RATE_SHARE = 0.95;

/** What kept the run from applying the intended load; null if nothing did. */
export function bottleneckOf(result: WorkloadResult): Bottleneck {
  if (isClientSaturated(result)) return "client";
  if (result.client.sendDelayP99Ms > MAX_SEND_DELAY_MS) return "client";
  return keptRate(result) ? null : "cluster";
}

export function isClientSaturated({ client }: WorkloadResult): boolean {
  return client.utilization > MAX_UTILIZATION;
}

/** Whether both producers and consumers reached the target rate, if there is one. */
export function keptRate(result: WorkloadResult): boolean {
  const rate = Math.min(result.recordsPerSecond, result.consumedRecordsPerSecond);
  // One record may fall on either side of the measurement's end.
  return rate + 1 / result.seconds >= MIN_RATE_SHARE * (result.targetRecordsPerSecond ?? 0);
}

export function warningsOf(result: WorkloadResult): string[] {
  return [rateWarning(result), pidWarning(result)].filter((line) => line !== undefined);
}

function pidWarning({ workload, broker }: WorkloadResult): string | undefined {
  if (broker === null || broker.userSeconds + broker.kernelSeconds > 0) return undefined;
  const remedy = "Check that it names the broker itself, not npm or another launcher";
  return `WARNING: ${workload}: the processes of --broker-pid used no CPU time. ${remedy}.`;
}

function rateWarning(result: WorkloadResult): string | undefined {
  const { workload, client, recordsPerSecond, targetRecordsPerSecond: target } = result;
  const bottleneck = bottleneckOf(result);
  if (bottleneck === null) return undefined;
  if (bottleneck === "cluster") {
    const rate = Math.min(recordsPerSecond, result.consumedRecordsPerSecond);
    const verb = rate < recordsPerSecond ? "delivered" : "acknowledged";
    const rates = `${number(rate)} of ${number(target)} records/s`;
    return `WARNING: ${workload}: the cluster ${verb} only ${rates}.`;
  }
  const delay = `, p99 send delay ${number(client.sendDelayP99Ms)} ms`;
  const evidence = `${percent(client.utilization)} busy${target === null ? "" : delay}`;
  const remedy = `Run it on an idle core${target === null ? "" : ", or lower --rate-factor"}`;
  return (
    `WARNING: ${workload}: this client could not keep up (${evidence}), ` +
    `so throughput and latency understate the cluster. ${remedy}.`
  );
}

export function linesOf(result: WorkloadResult): string[] {
  const { targetRecordsPerSecond: target, backlogMbPerSecond: backlog, broker } = result;
  const rate = number(result.recordsPerSecond) + (target === null ? "" : ` of ${number(target)}`);
  const volume = `${number(result.mbPerSecond)} MB/s, ${number(result.batchesPerSecond)} batches/s`;
  const rows = {
    throughput: `${rate} records/s, ${volume}`,
    consumed: target === null ? `${number(result.consumedMbPerSecond)} MB/s` : null,
    "ack latency": result.ackMs && latencyText(result.ackMs),
    "end-to-end latency": result.endToEndMs && latencyText(result.endToEndMs),
    backlog: backlog === null ? null : `${number(backlog)} MB/s`,
    "broker CPU time": broker && cpuText(broker),
    "broker memory": broker && `${number(broker.memoryMb)} MB`,
    client: `${percent(result.client.utilization)} busy`,
  };
  return Object.entries(rows).flatMap(([label, text]) =>
    text === null ? [] : [`  ${label.padEnd(20)}${text}`],
  );
}

function latencyText({ p50, p99, p999, max }: Percentiles): string {
  return `p50 ${number(p50)}, p99 ${number(p99)}, p99.9 ${number(p999)}, max ${number(max)} ms`;
}

function cpuText(cost: BrokerCost): string {
  const split = `user ${number(cost.userSeconds)} s, kernel ${number(cost.kernelSeconds)} s`;
  const perBatch = `${number(cost.cpuMicrosPerBatch)} µs/batch`;
  return `${number(cost.cpuSecondsPerGb)} s/GB, ${perBatch} (${split})`;
}

function number(value: number | null): string {
  if (value === null) return "-";
  const digits = value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 };
  return value.toLocaleString("en-US", digits);
}

function percent(share: number): string {
  return `${Math.round(100 * share)} %`;
}
