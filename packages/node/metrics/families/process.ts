// Metrics of the process and of its threads. Of another thread's heap V8 tells between two pieces
// of its work; one that is busy is left out rather than waited for.

import { readdirSync, readFileSync } from "node:fs";
import { type EventLoopUtilization, performance } from "node:perf_hooks";
import { getHeapStatistics, type HeapInfo } from "node:v8";
import type { Worker } from "node:worker_threads";
import { systemClock } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { COLLECTIONS, quantileMs, type ThreadCounters } from "@odradek/network";
import { counter, type Family, gauge, type Sample } from "../family.ts";
import type { Windows } from "../window.ts";

export interface ProcessThread {
  readonly name: string;
  readonly counters: ThreadCounters;
  /** Undefined for the main thread, and for a reactor that has not started. */
  readonly worker: Worker | undefined;
}

const HEAP_MS_MAX = 200;

/** `descriptorsMax`: Infinity where the system does not say. */
export function processFamilies(descriptorsMax: number): Family[] {
  const { user, system } = process.cpuUsage();
  const open = openDescriptors();
  return [
    counter("process_cpu_seconds_total", "CPU time.", (user + system) / 1e6),
    counter("process_cpu_user_seconds_total", "User CPU time, in seconds.", user / 1e6),
    counter("process_cpu_system_seconds_total", "System CPU time, in seconds.", system / 1e6),
    gauge(
      "process_resident_memory_bytes",
      "Resident memory, including mapped segments, which the kernel can reclaim.",
      process.memoryUsage.rss(),
    ),
    gauge(
      "process_start_time_seconds",
      "Start time of the process, as Unix time in seconds.",
      performance.timeOrigin / 1000,
    ),
    ...(open === undefined ? [] : [gauge("process_open_fds", "Open file descriptors.", open)]),
    ...(Number.isFinite(descriptorsMax)
      ? [gauge("process_max_fds", "Maximum number of open file descriptors.", descriptorsMax)]
      : []),
    ...mappingsLimit(),
  ];
}

/** It is read for each scrape, because `sysctl` changes it for running processes too. */
function mappingsLimit(): Family[] {
  try {
    const limit = Number(readFileSync("/proc/sys/vm/max_map_count", "utf8"));
    return [gauge("odradek_memory_mappings_limit", "The kernel's vm.max_map_count.", limit)];
  } catch {
    // Only Linux has this limit.
    return [];
  }
}

function openDescriptors(): number | undefined {
  for (const folder of ["/proc/self/fd", "/dev/fd"]) {
    try {
      return readdirSync(folder).length;
    } catch {
      // Linux has the first one, macOS the second.
    }
  }
  return undefined;
}

/** How busy each thread was since it was last asked. */
export class Utilizations {
  readonly #last = new Map<string, EventLoopUtilization>();

  of({ name, worker }: ProcessThread): number {
    if (worker === undefined && name !== "main") return 0;
    const { eventLoopUtilization } = worker?.performance ?? performance;
    const now = eventLoopUtilization();
    const last = this.#last.get(name);
    this.#last.set(name, now);
    return last === undefined ? now.utilization : eventLoopUtilization(now, last).utilization;
  }
}

export interface ThreadsRead {
  readonly utilizations: Utilizations;
  readonly windows: Windows;
  /** Monotonic ms. */
  readonly nowMs: number;
}

type HeapValue = (heap: HeapInfo, worker: ProcessThread["worker"]) => number;

/** V8's own value includes the young generation, which cannot hold a thread's state. */
export const heapLimitOf: HeapValue = (heap, worker) => {
  const oldMb = worker?.resourceLimits?.maxOldGenerationSizeMb ?? Number.POSITIVE_INFINITY;
  return Math.min(heap.heap_size_limit, oldMb * 2 ** 20);
};

export async function threadFamilies(
  threads: readonly ProcessThread[],
  { utilizations, windows, nowMs }: ThreadsRead,
): Promise<Family[]> {
  const heaps = await Promise.all(threads.map(heapOf));
  const busy = threads.map((thread) => [thread.name, utilizations.of(thread)] as const);
  const lags = new Map(threads.map(({ name, counters }) => [name, counters.lags]));
  const recent = [...windows.recent(lags, nowMs)];
  const lag = (name: string, part: number): Family =>
    ofThreads(
      `nodejs_eventloop_lag_${name}_seconds`,
      "Event loop lag of a thread over the last one to two minutes.",
      recent.map(([thread, counts]) => [thread, quantileMs(counts, part) / 1000]),
    );
  const heap = (name: string, help: string, of: HeapValue): Family =>
    ofThreads(
      name,
      help,
      threads.flatMap(({ name: thread, worker }, i) => {
        const one = heaps[i];
        return one === undefined ? [] : [[thread, of(one, worker)] as const];
      }),
    );
  return [
    // Reactors that have not started would hide the saturation of the first one.
    ...idleFamilies(busy.filter((_, i) => threads[i]?.worker !== undefined)),
    ofThreads("nodejs_eventloop_utilization", "Fraction of time that a thread is busy.", busy),
    lag("p50", 0.5),
    lag("p99", 0.99),
    heap("nodejs_heap_size_used_bytes", "Used V8 heap, in bytes.", (one) => one.used_heap_size),
    heap(
      "nodejs_heap_size_total_bytes",
      "Allocated V8 heap, in bytes.",
      (one) => one.total_heap_size,
    ),
    heap("nodejs_heap_size_limit_bytes", "V8 heap limit, in bytes.", heapLimitOf),
    heap("nodejs_external_memory_bytes", "Memory outside V8's heap.", (one) => one.external_memory),
    collections(threads),
    {
      name: "nodejs_version_info",
      help: "Node.js version.",
      type: "gauge",
      samples: [{ labels: { version: process.version }, value: 1 }],
    },
  ];
}

/** Counted since somebody asked for the first time. */
function collections(threads: readonly ProcessThread[]): Family {
  return {
    name: "nodejs_gc_duration_seconds",
    help: "Garbage collection pauses of a thread.",
    type: "summary",
    samples: threads.flatMap(({ name: thread, counters }) =>
      COLLECTIONS.flatMap((kind, i): Sample[] => {
        const { count, ms } = counters.collections(i);
        const labels = { thread, kind };
        return [
          { labels, value: ms / 1000, suffix: "_sum" },
          { labels, value: count, suffix: "_count" },
        ];
      })
    ),
  };
}

/** The reactors do what Kafka's network threads and its request handlers do. */
function idleFamilies(busy: readonly (readonly [string, number])[]): Family[] {
  const reactors = busy.filter(([name]) => name.startsWith("reactor-"));
  if (reactors.length === 0) return [];
  const idle = 1 - reactors.reduce((sum, [, part]) => sum + part, 0) / reactors.length;
  const help = "Fraction of time that reactor threads are idle.";
  return [
    gauge("kafka_network_socketserver_networkprocessoravgidle_percent", help, idle),
    gauge("kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent", help, idle),
  ];
}

function ofThreads(
  name: string,
  help: string,
  values: readonly (readonly [thread: string, value: number])[],
): Family {
  const samples: Sample[] = values.map(([thread, value]) => ({ labels: { thread }, value }));
  return { name, help, type: "gauge", samples };
}

async function heapOf({ name, worker }: ProcessThread): Promise<HeapInfo | undefined> {
  if (worker === undefined) return name === "main" ? getHeapStatistics() : undefined;
  // A thread that exits meanwhile has no heap.
  const heap = worker.getHeapStatistics().catch(() => undefined);
  return await withTimeout(heap, { clock: systemClock, timeoutMs: HEAP_MS_MAX });
}
