// The measured interval of a run, after the warm-up.

import { type EventLoopUtilization, performance } from "node:perf_hooks";
import { type BrokerUsage, brokerUsage, jvmCompilerSeconds } from "./broker_usage.ts";
import type { Workload } from "./catalog.ts";
import { Histogram } from "../histogram.ts";
import type { WorkloadResult } from "./result.ts";

/** Totals of a run so far. */
export interface Counters {
  readonly records: number;
  readonly batches: number;
  /** Summed over all groups. */
  readonly consumedRecords: number;
  readonly backlogRecords: number;
}

interface Snapshot extends Counters, BrokerUsage {
  readonly compilerSeconds: number;
  readonly atMs: number;
  readonly loop: EventLoopUtilization;
}

export class Measurement {
  readonly ack = new Histogram();
  readonly endToEnd = new Histogram();
  readonly sendDelay = new Histogram();
  readonly #pids: readonly number[];
  #first: Snapshot | undefined;
  #last: Snapshot | undefined;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
  }

  begin(counters: Counters): void {
    this.#first = this.#snapshot(counters);
  }

  end(counters: Counters): void {
    this.#last = this.#snapshot(counters);
  }

  get hasEnded(): boolean {
    return this.#last !== undefined;
  }

  /**
   * Whether a record's latency counts. It does if the record was scheduled before the end and
   * arrives after the beginning, so that a stall across either edge is not hidden.
   */
  includes(scheduledMs: number): boolean {
    return this.#first !== undefined && scheduledMs <= (this.#last?.atMs ?? scheduledMs);
  }

  result({ name, rate, recordBytes, groups, hasBacklog }: Workload): WorkloadResult {
    const [first, last] = [this.#first, this.#last];
    if (first === undefined || last === undefined) throw new Error("The measurement is not over");
    const change = (key: Exclude<keyof Snapshot, "loop">): number => last[key] - first[key];
    const seconds = change("atMs") / 1000;
    const mb = (change("records") * recordBytes) / 1e6;
    const backlogMb = (change("backlogRecords") * recordBytes) / 1e6;
    const [userSeconds, kernelSeconds] = [change("userSeconds"), change("kernelSeconds")];
    const cpuPer = (units: number): number | null =>
      units === 0 ? null : (userSeconds + kernelSeconds) / units;
    const broker = {
      userSeconds,
      kernelSeconds,
      // A JVM may stop idle compiler threads, which lowers the total.
      jvmCompilerSeconds: Math.max(0, change("compilerSeconds")),
      cpuSecondsPerGb: cpuPer((mb + backlogMb) / 1000),
      cpuMicrosPerBatch: cpuPer(change("batches") / 1e6),
      memoryMb: last.memoryBytes / 1e6,
    };
    const isPaced = Number.isFinite(rate);
    return {
      workload: name,
      seconds,
      targetRecordsPerSecond: isPaced ? rate : null,
      recordsPerSecond: change("records") / seconds,
      mbPerSecond: mb / seconds,
      consumedMbPerSecond: (change("consumedRecords") * recordBytes) / groups / 1e6 / seconds,
      consumedRecordsPerSecond: change("consumedRecords") / groups / seconds,
      batchesPerSecond: change("batches") / seconds,
      ackMs: isPaced ? this.ack.percentiles : null,
      endToEndMs: isPaced ? this.endToEnd.percentiles : null,
      backlogMbPerSecond: hasBacklog ? backlogMb / seconds : null,
      broker: this.#pids.length > 0 ? broker : null,
      client: {
        utilization: performance.eventLoopUtilization(last.loop, first.loop).utilization,
        sendDelayP99Ms: this.sendDelay.percentiles?.p99 ?? 0,
      },
    };
  }

  #snapshot(counters: Counters): Snapshot {
    const loop = performance.eventLoopUtilization();
    const snapshot = { ...counters, ...brokerUsage(this.#pids), atMs: performance.now(), loop };
    return { ...snapshot, compilerSeconds: jvmCompilerSeconds(this.#pids) };
  }
}
