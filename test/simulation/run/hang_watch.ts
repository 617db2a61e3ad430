// Decides whether a seed's process hangs. It counts CPU time, so a busy machine fails no seed.

import type { Clock } from "@odradek/base";
import { cpuMs as processCpuMs } from "../../harness/costs.ts";

/** A seed takes about 20 s of CPU time. */
const CPU_MS_MAX = 300_000;
const CHECK_MS = 60_000;

/** The CPU time of a process. Without /proc, the elapsed time stands in for it. */
export function cpuMsOf(pid: number | undefined): number {
  try {
    return processCpuMs(pid ?? Number.NaN);
  } catch {
    return performance.now();
  }
}

/** Calls `onHang` once if the process loops or stays idle. Returns a function that stops it. */
export function watchForHang(
  clock: Clock,
  cpuMs: () => number,
  onHang: (message: string) => void,
): () => void {
  const startMs = cpuMs();
  let lastMs = startMs;
  const check = (): void => {
    const nowMs = cpuMs();
    if (nowMs === lastMs) onHang(`It hangs: idle for ${CHECK_MS / 1000} s`);
    else if (nowMs - startMs > CPU_MS_MAX) onHang(`It hangs: over ${CPU_MS_MAX / 1000} s of CPU`);
    else timer = clock.schedule(CHECK_MS, check);
    lastMs = nowMs;
  };
  let timer = clock.schedule(CHECK_MS, check);
  return () => timer.cancel();
}
