// CPU time and memory of broker processes on this machine, from Linux's /proc.

import { readdirSync, readFileSync } from "node:fs";
import { reason } from "@odradek/base";
import { Failure } from "../../failure.ts";

export interface BrokerUsage {
  readonly userSeconds: number;
  readonly kernelSeconds: number;
  /** Anonymous memory: the page cache and mapped files do not count. */
  readonly memoryBytes: number;
}

/** USER_HZ, the unit of /proc/PID/stat. */
const TICKS_PER_SECOND = 100;

/** Sums over the processes. Throws Failure if one of them cannot be read. */
export function brokerUsage(pids: readonly number[]): BrokerUsage {
  const total = { userSeconds: 0, kernelSeconds: 0, memoryBytes: 0 };
  for (const pid of pids) {
    const [user, kernel] = cpuSecondsIn(readProc(pid, "stat"));
    total.userSeconds += user;
    total.kernelSeconds += kernel;
    total.memoryBytes +=
      1024 * Number(/^RssAnon:\s+(\d+)/m.exec(readProc(pid, "status"))?.[1] ?? 0);
  }
  return total;
}

/** CPU time of the running JIT compiler threads of those processes that are JVMs. */
export function jvmCompilerSeconds(pids: readonly number[]): number {
  return pids
    .filter((pid) => readProc(pid, "comm") === "java\n")
    .flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => threadStat(pid, id)))
    .filter((stat) => /^\d+ \(C[12] Compiler/.test(stat))
    .flatMap(cpuSecondsIn)
    .reduce((sum, seconds) => sum + seconds, 0);
}

function threadStat(pid: number, id: string): string {
  try {
    return readProc(pid, `task/${id}/stat`);
  } catch {
    // The thread has exited since it was listed.
    return "";
  }
}

function cpuSecondsIn(stat: string): [user: number, kernel: number] {
  // The second field is the command name in parentheses, which may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return [Number(fields[11]) / TICKS_PER_SECOND, Number(fields[12]) / TICKS_PER_SECOND];
}

function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch (cause) {
    const remedy = "--broker-pid needs a broker that runs on this Linux machine";
    throw new Failure(`Cannot read process ${pid}: ${reason(cause)}. ${remedy}`, { cause });
  }
}
