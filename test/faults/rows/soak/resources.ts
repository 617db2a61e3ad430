// Samples the memory, descriptors and mappings of a process from /proc, and compares the last
// two thirds or quarters of a soak. The time before them is warm-up.

import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";

export interface ResourceSample {
  readonly atMs: number;
  readonly pid: number;
  /** Anonymous memory, resident or swapped. Mapped log files do not count. */
  readonly memoryMb: number;
  readonly descriptors: number;
  readonly mappings: number;
  readonly cpuSeconds: number;
}

export interface Growth {
  readonly resource: keyof typeof SLACK;
  /** Means of the samples. */
  readonly middle: number;
  readonly last: number;
  readonly isWithinLimit: boolean;
}

/** Over the whole duration: 10 % from one third to the next. */
const GROWTH_MAX = 0.3;
/** Allowed on top of that: the counts are small, and vary with connections and segments. */
const SLACK = { memoryMb: 0, descriptors: 20, mappings: 20 } as const;

/** Undefined if the process has exited. */
export function sampleProcess(pid: number, atMs: number): ResourceSample | undefined {
  try {
    const status = readFileSync(`/proc/${pid}/status`, "utf8");
    const kb = (name: string): number => Number(status.match(`${name}:\\s+(\\d+)`)?.[1]);
    const memoryMb = (kb("RssAnon") + kb("VmSwap")) / 1024;
    const descriptors = readdirSync(`/proc/${pid}/fd`).length;
    const mappings = readFileSync(`/proc/${pid}/maps`, "latin1").split("\n").length - 1;
    // utime and stime, in ticks of 10 ms, counted from behind the command name.
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)?.split(" ") ?? [];
    const cpuSeconds = (Number(fields[11]) + Number(fields[12])) / 100;
    if (Number.isNaN(memoryMb)) return undefined;
    return { atMs, pid, memoryMb, descriptors, mappings, cpuSeconds };
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes(`${(error as NodeJS.ErrnoException).code}`)) return undefined;
    throw error;
  }
}

/** Undefined unless one process ran through the last two parts: a restart resets all resources. */
export function growthOf(
  all: readonly ResourceSample[],
  durationMs: number,
  parts: number,
): Growth[] | undefined {
  const [middle = [], last = []] = [parts - 2, parts - 1].map((part) =>
    all.filter(({ atMs }) => Math.floor((parts * atMs) / durationMs) === part),
  );
  const pids = new Set([...middle, ...last].map(({ pid }) => pid));
  if (middle.length === 0 || last.length === 0 || pids.size > 1) return undefined;
  return (Object.keys(SLACK) as Growth["resource"][]).map((resource) => {
    const mean = (samples: readonly ResourceSample[]): number =>
      samples.reduce((sum, sample) => sum + sample[resource], 0) / samples.length;
    const isWithinLimit = mean(last) <= mean(middle) * (1 + GROWTH_MAX / parts) + SLACK[resource];
    return { resource, middle: mean(middle), last: mean(last), isWithinLimit };
  });
}

/** Allocated bytes below directories. `du` reports an error if a file is deleted meanwhile. */
export function diskBytes(directories: readonly string[]): Promise<number> {
  return new Promise((resolve) => {
    execFile("du", ["-skc", ...directories], (_, output) =>
      resolve(1024 * Number.parseInt(output.trimEnd().split("\n").at(-1) ?? "", 10)),
    );
  });
}

/** Time since boot in which some thread waited for a CPU. NaN if the kernel does not report it. */
export function cpuWaitMs(): number {
  const path = "/proc/pressure/cpu";
  const text = existsSync(path) ? readFileSync(path, "utf8") : "";
  return Number(/total=(\d+)/.exec(text)?.[1]) / 1000;
}
