// Decides whether a seed's process hangs. It counts CPU time, so a busy machine fails no seed.

import { readFileSync } from "node:fs";
import type { Clock } from "@odradek/base";

/** A seed takes about 20 s of CPU time. */
const CPU_MS_MAX = 300_000;
const CHECK_MS = 60_000;
const TICK_MS = 10;

/** The CPU time of a process. Without /proc, the elapsed time stands in for it. */
export function cpuMsOf(pid: number | undefined): number {
  try {
    // utime and stime are the 12th and 13th fields after the command name.
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)?.split(" ") ?? [];
    return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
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
