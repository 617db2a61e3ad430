// What a process costs, by Linux's /proc: processor time and anonymous memory.

import { readdirSync, readFileSync } from "node:fs";

/** Of /proc/PID/stat: 100 a second on every Linux. */
const TICK_MS = 10;

/** The sum over the processes of a cluster. */
export function ofAll(pids: readonly number[], cost: (pid: number) => number): number {
  return pids.reduce((sum, pid) => sum + cost(pid), 0);
}

/** User and system time of all threads so far, in ms. */
export function cpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  // The second field is the name in brackets, which may hold anything.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [user, system] = [Number(fields[11]), Number(fields[12])];
  return (user + system) * TICK_MS;
}

/** The same to the nanosecond, of the threads that there are: for who does little. */
export function ranMs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  return threads.reduce((ms, thread) => {
    const [ranNs] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8").split(" ");
    return ms + Number(ranNs) / 1e6;
  }, 0);
}

/**
 * Memory that is no file's, in bytes: mapped segments do not count. Exact; as long as the system
 * looks through it, which may be many ms, the process gets none and gives none back.
 */
export function anonymousBytes(pid: number): number {
  return bytesIn(`/proc/${pid}/smaps_rollup`, /^Anonymous:\s+(\d+) kB$/m);
}

/** The same without keeping the process waiting; a few hundred kB may be missing, or too many. */
export function nearlyAnonymousBytes(pid: number): number {
  return bytesIn(`/proc/${pid}/status`, /^RssAnon:\s+(\d+) kB$/m);
}

function bytesIn(path: string, line: RegExp): number {
  const found = line.exec(readFileSync(path, "utf8"))?.[1];
  if (found === undefined) throw new Error(`${path} has no line ${line}`);
  return Number(found) * 1024;
}

/** What a thread has waited for a processor so far, in ms; 0 where the system says nothing. */
export function waitedMs(schedule = "/proc/thread-self/schedstat"): number {
  try {
    const [, waitedNs] = readFileSync(schedule, "utf8").split(" ");
    return Number(waitedNs) / 1e6;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return 0;
    throw error;
  }
}
