// Replaces this process, so that the command keeps the pid that its caller signals and waits for.

import { createRequire } from "node:module";

/**
 * Returns only if the process cannot be replaced.
 * @param {string} file
 * @param {string[]} args
 * @param {NodeJS.ProcessEnv} env
 */
export function replaceProcess(file, args, env) {
  if (process.platform === "win32") return;
  if (Object.hasOwn(process, "execve")) return process.execve?.(file, [file, ...args], env);
  // Node.js has it only since 22.15.
  const libc = loadLibc();
  if (libc === undefined) return;
  const fcntl = libc.func("int fcntl(int fd, int command, ...)");
  // Node.js has set FD_CLOEXEC on the standard streams.
  const F_SETFD = 2;
  for (const fd of [0, 1, 2]) fcntl(fd, F_SETFD, "int", 0);
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  const execve = libc.func("int execve(const char *file, const char **argv, const char **envp)");
  execve(file, [file, ...args, null], [...variables, null]);
}

/** @returns {{ func(prototype: string): (...args: unknown[]) => number } | undefined} */
function loadLibc() {
  try {
    return createRequire(import.meta.url)("koffi").load(null);
  } catch {
    // Most commands work without the addon, as a child process.
    return undefined;
  }
}
