// Makes system calls of a running process slow, by strace: as a bad disk makes syncs, or as
// something that does not come to an end keeps a thread from its event loop.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readdir, readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";

const ATTACHED_MS = 500;

export interface SlowCalls {
  readonly calls: readonly string[];
  readonly delayMs: number;
  /** Only the first of them is slow, and only of one thread. */
  readonly isOnce?: boolean;
  /** Only those for these files. */
  readonly paths?: readonly string[];
  /** Only those of the threads with this name. A traced thread is slower in all its calls. */
  readonly threadName?: string;
}

/** `pid`: of a process, or of a thread. Resolves with what ends it. */
export async function slowCalls(
  pid: number,
  { calls, delayMs, isOnce = false, paths = [], threadName }: SlowCalls,
): Promise<() => Promise<void>> {
  const injected = `inject=${calls.join(",")}:delay_enter=${delayMs * 1000}`;
  const rule = isOnce ? `${injected}:when=1` : injected;
  const ids = threadName === undefined ? [pid] : await threadsNamed(pid, threadName);
  const whom = [
    ...(isOnce || threadName !== undefined ? [] : ["-f"]),
    ...ids.flatMap((id) => ["-p", `${id}`]),
    ...paths.flatMap((path) => ["-P", path]),
  ];
  const args = ["-q", ...whom, "-e", `trace=${calls.join(",")}`, "-e", rule];
  const strace = spawn("strace", [...args, "-o", "/dev/null"], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const said = textOf(strace);
  const ended = Promise.race([once(strace, "error"), once(strace, "exit")]).then(() => true);
  if (await Promise.race([ended, delay(ATTACHED_MS, false)])) {
    throw new Error(`strace cannot make calls of process ${pid} slow: ${said()}`);
  }
  return async () => {
    strace.kill("SIGINT");
    await ended;
  };
}

function textOf({ stderr }: ChildProcess): () => string {
  let text = "";
  stderr?.on("data", (chunk: Buffer) => (text += chunk.toString()));
  return () => text.trim();
}

/** The id of the first thread with this name. */
export async function threadNamed(pid: number, name: string): Promise<number> {
  return (await threadsNamed(pid, name))[0] as number;
}

/** Throws if the process has none. */
async function threadsNamed(pid: number, name: string): Promise<number[]> {
  const threads: number[] = [];
  for (const thread of await readdir(`/proc/${pid}/task`)) {
    const found = await readFile(`/proc/${pid}/task/${thread}/comm`, "utf8").catch(() => "");
    if (found.trim() === name) threads.push(Number(thread));
  }
  if (threads.length === 0) throw new Error(`Process ${pid} has no thread "${name}"`);
  return threads;
}
