// The runtime section: what Node says of the process, of its threads and their memory, and whether
// the node takes itself for healthy.

import { performance } from "node:perf_hooks";
import type { Worker } from "node:worker_threads";
import { type HeapInfo, getHeapStatistics } from "node:v8";
import type { Clock, Jobs } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { VERSION } from "@odradek/base/version";
import { redactArguments } from "@odradek/metadata/configs/redaction/command_line";
import { quantileMs, type ThreadCounters } from "@odradek/network";
import type { NodeMetrics } from "../metrics/node_metrics.ts";
import { processReport } from "./inspection/process_report.ts";
import { jsonFile, type ReportPart, textFile } from "./report_file.ts";

export interface RuntimeFacts {
  readonly clock: Clock;
  readonly jobs: Pick<Jobs, "run">;
  /** By the name of the thread. */
  readonly counters: ReadonlyMap<string, ThreadCounters>;
  /** Undefined: the main thread. */
  readonly worker: (thread: string) => Worker | undefined;
  readonly health: Pick<NodeMetrics, "liveness" | "readiness" | "partitions">;
}

const THREAD_MS_MAX = 1000;

export async function* runtimeFiles(facts: RuntimeFacts): AsyncGenerator<ReportPart> {
  const { counters, health, clock } = facts;
  const { liveness, readiness } = health;
  yield jsonFile("health.json", { liveness, readiness, partitions: await health.partitions() });
  yield jsonFile("runtime.json", {
    version: VERSION,
    node: process.version,
    versions: process.versions,
    flags: process.execArgv,
    command: redactArguments(process.argv),
    pid: process.pid,
    startedMs: Math.round(performance.timeOrigin),
    memory: process.memoryUsage(),
    resources: process.resourceUsage(),
    /** The main thread's open handles and requests, by kind. */
    handles: countsOf(process.getActiveResourcesInfo()),
    threads: await Promise.all([...counters].map(([name, one]) => threadOf(facts, name, one))),
  });
  // Other threads are not asked for their part of it: one that hangs would hold up this one.
  const job = facts.jobs.run(processReport, undefined);
  const report = await withTimeout(job, { clock, timeoutMs: 5 * THREAD_MS_MAX });
  if (report !== undefined) yield textFile("process-report.json", report);
}

async function threadOf({ clock, worker }: RuntimeFacts, name: string, counters: ThreadCounters) {
  const { lags, beatAtMs, bugs } = counters;
  const thread = worker(name);
  const asked = async <T>(response: Promise<T> | undefined): Promise<T | undefined> =>
    response &&
    (await withTimeout(response, { clock, timeoutMs: THREAD_MS_MAX }).catch(() => undefined));
  const [heap, processor] =
    name === "main"
      ? [getHeapStatistics(), process.cpuUsage()]
      : await Promise.all([asked(thread?.getHeapStatistics()), asked(thread?.cpuUsage())]);
  return {
    name,
    /** Threads give a sign of life twice a second; 0: not yet. */
    beatAtMs: beatAtMs && Math.round(clock.now() - (clock.monotonic() - beatAtMs)),
    loopDelayMsP50: quantileMs(lags, 0.5),
    loopDelayMsP99: quantileMs(lags, 0.99),
    loopUtilization: (thread?.performance ?? performance).eventLoopUtilization().utilization,
    heapUsedBytes: heap?.used_heap_size,
    bugs,
    processor,
    heap: heap satisfies HeapInfo | undefined,
  };
}

function countsOf(names: readonly string[]): object {
  return Object.fromEntries(
    [...Map.groupBy(names, (name) => name)].map(([name, all]) => [name, all.length]),
  );
}
