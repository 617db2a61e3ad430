// CPU time and memory of broker processes on this machine, from Linux's /proc.

import { readFileSync } from "node:fs";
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
    const stat = readProc(pid, "stat");
    // The second field is the command name in parentheses, which may contain spaces.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    total.userSeconds += Number(fields[11]) / TICKS_PER_SECOND;
    total.kernelSeconds += Number(fields[12]) / TICKS_PER_SECOND;
    total.memoryBytes +=
      1024 * Number(/^RssAnon:\s+(\d+)/m.exec(readProc(pid, "status"))?.[1] ?? 0);
  }
  return total;
}

function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch (cause) {
    const remedy = "--broker-pid needs a broker that runs on this Linux machine";
    throw new Failure(`Cannot read process ${pid}: ${reason(cause)}. ${remedy}`, { cause });
  }
}
