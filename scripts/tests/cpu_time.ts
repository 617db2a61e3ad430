// CPU time of processes, including the children that they have waited for. It is 0 without /proc.

import { readFileSync } from "node:fs";

const TICK_MS = 10;
let reapedMs = 0;

export function cpuMsOf(pid: number | undefined): number {
  const { own, children } = readTimes(pid);
  return own + children;
}

/** The CPU time of the child that has just exited. Call it in the `exit` event of every child. */
export function cpuMsOfExitedChild(): number {
  const before = reapedMs;
  reapedMs = readTimes(process.pid).children;
  return reapedMs - before;
}

function readTimes(pid: number | undefined): { own: number; children: number } {
  if (process.platform !== "linux") return { own: 0, children: 0 };
  const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const userAndSystem = (i: number) => (Number(fields[i]) + Number(fields[i + 1])) * TICK_MS;
  return { own: userAndSystem(11), children: userAndSystem(13) };
}
