// Runs a task in its own process group, so that none of its processes outlives it.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { open } from "node:fs/promises";

export interface GroupOptions {
  readonly cwd: string;
  /** Added to the environment of this process. */
  readonly env: NodeJS.ProcessEnv;
  /** The file to which all output is appended. */
  readonly logPath: string;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Called as soon as the task's own process has exited. */
  readonly onExit?: () => void;
}

/** The failure of a command that `signal` has stopped. */
export const INTERRUPTED = "Interrupted";
/** The time between SIGTERM and SIGKILL, in which a task can stop its cluster or containers. */
const GRACE_MS = 30_000;

const groups = new Set<number>();
process.once("exit", () => {
  for (const group of groups) signalGroup(group, "SIGKILL");
});

/** Returns why the command failed, or undefined if it succeeded. */
export async function runInGroup(
  [program, ...args]: readonly [string, ...string[]],
  { cwd, env, logPath, timeoutMs, signal, onExit }: GroupOptions,
): Promise<string | undefined> {
  // A pipe would stay open for as long as any process that the task has left behind.
  await using log = await open(logPath, "a");
  if (signal?.aborted) return INTERRUPTED;
  const child = spawn(program, args, {
    cwd,
    detached: true,
    stdio: ["ignore", log.fd, log.fd],
    env: { ...process.env, ...env },
  });
  await once(child, "spawn");
  const group = child.pid as number;
  groups.add(group);
  let stopReason: string | undefined;
  let timer = setTimeout(() => stop(`Killed after ${timeoutMs / 1000} s`), timeoutMs);
  const stop = (reason: string): void => {
    stopReason ??= reason;
    clearTimeout(timer);
    timer = setTimeout(() => signalGroup(group, "SIGKILL"), GRACE_MS);
    signalGroup(group, "SIGTERM");
  };
  const interrupt = (): void => stop(INTERRUPTED);
  signal?.addEventListener("abort", interrupt);
  const [code, exitSignal] = await once(child, "exit");
  onExit?.();
  signal?.removeEventListener("abort", interrupt);
  clearTimeout(timer);
  groups.delete(group);
  signalGroup(group, "SIGKILL");
  // A task that handles SIGTERM can exit with 0 although it has not finished.
  return stopReason ?? (code === 0 ? undefined : `Exited with ${code ?? exitSignal}`);
}

function signalGroup(group: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-group, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
