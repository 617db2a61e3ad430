// The CPU time of a cluster's processes and of their threads, from Linux's /proc.

import { readdirSync, readFileSync } from "node:fs";
import { brokerUsage } from "@odradek/cli/perf/workload/broker_usage";

export interface Usage {
  /** Includes the threads that have exited. */
  readonly cpuSeconds: number;
  readonly kernelSeconds: number;
  /** By thread name, summed over the nodes. A process's first thread is "main". */
  readonly threadSeconds: Readonly<Record<string, number>>;
  /** Anonymous memory at the end. */
  readonly memoryMb: number;
}

interface Thread {
  readonly name: string;
  readonly seconds: number;
}

/** Returns a function that reports the usage since this call. */
export function trackUsage(pids: readonly number[]): () => Usage {
  const [threadsBefore, before] = [readThreads(pids), brokerUsage(pids)];
  return () => {
    const after = brokerUsage(pids);
    const threadSeconds: Record<string, number> = {};
    for (const [id, { name, seconds }] of readThreads(pids)) {
      const used = seconds - (threadsBefore.get(id)?.seconds ?? 0);
      threadSeconds[name] = (threadSeconds[name] ?? 0) + used;
    }
    const kernelSeconds = after.kernelSeconds - before.kernelSeconds;
    const cpuSeconds = after.userSeconds - before.userSeconds + kernelSeconds;
    return { cpuSeconds, kernelSeconds, threadSeconds, memoryMb: after.memoryBytes / 1e6 };
  };
}

function readThreads(pids: readonly number[]): Map<string, Thread> {
  const threads = new Map<string, Thread>();
  for (const pid of pids) {
    for (const id of readdirSync(`/proc/${pid}/task`)) {
      const read = (file: string): string =>
        readFileSync(`/proc/${pid}/task/${id}/${file}`, "utf8");
      try {
        const name = id === `${pid}` ? "main" : read("comm").trim();
        threads.set(id, { name, seconds: Number.parseInt(read("schedstat"), 10) / 1e9 });
      } catch (error) {
        // Any thread but the first may have exited since it was listed.
        if (id === `${pid}`) throw error;
      }
    }
  }
  return threads;
}
