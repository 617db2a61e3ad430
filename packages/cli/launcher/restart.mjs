// Restarts Node.js with the flags and variables that must be set before it starts.

/** Read before any installation, during which the caller may exit. */
export const CALLER_PID = process.ppid;

/**
 * These flags leave compiled code valid. Most others would cost each start 80 ms, because Node.js's
 * own modules are precompiled without them; `packages/node/collector.ts` sets those later.
 *
 * - A scavenge runs on one thread: on busy cores, it would wait for its helper threads.
 * - An idle thread collects garbage once, when Odradek requests it.
 * - The young generation starts at 4 MB: at 1 MB, scavenges took a tenth of a start.
 */
export const V8_FLAGS = [
  "--no-parallel-scavenge",
  "--no-memory-reducer",
  "--min-semi-space-size=4",
];

/**
 * Replaces this process with `node ...args`, which keeps the pid that the caller signals.
 * @param {string[]} args
 * @param {Record<string, string>} variables added to the environment
 */
export function restartNode(args, variables = {}) {
  const { execPath } = process;
  const env = { ...process.env, ...variables };
  if (process.platform !== "win32") process.execve?.(execPath, [execPath, ...args], env);
  // Windows has no execve. Its console signals the child too, which exits with this process.
  for (const signal of ["SIGINT", "SIGHUP"]) process.on(signal, () => undefined);
  const { spawnSync } = process.getBuiltinModule("node:child_process");
  const { error, status } = spawnSync(execPath, args, { stdio: "inherit", env });
  if (error !== undefined) throw error;
  process.exit(status ?? 1);
}
