// Removes the directories of replicas that were deleted shortly before the last stop. They were
// renamed for deletion, but the node stopped before it removed them.

import { type Clock, type Files, reason, sleep } from "@odradek/base";
import { isDoomedDirectory } from "@odradek/log/directories/mod";
import type { LogDirectory } from "../../directories/log_directories.ts";

export interface Removal {
  readonly files: Files;
  readonly clock: Clock;
  /** The usual delay, in which an operator who deleted by mistake can save the files. */
  readonly delayMs: number;
  /** Aborts when the broker stops. The next start removes the rest. */
  readonly signal: AbortSignal;
  readonly warn: (message: string, error: unknown) => void;
}

/** Returns the paths of such directories. */
export async function leftoversIn(
  files: Files,
  directories: readonly Pick<LogDirectory, "path">[],
): Promise<string[]> {
  const found = await Promise.all(
    directories.map(async ({ path }) => {
      const entries = (await files.list(path)) ?? [];
      return entries
        .filter(({ kind, name }) => kind === "directory" && isDoomedDirectory(name))
        .map(({ name }) => `${path}/${name}`);
    }),
  );
  return found.flat();
}

/**
 * Removes one file at a time. A recursive removal would queue all files in the thread pool, ahead
 * of every other disk's work, and the watchdog would see one operation that makes no progress.
 */
export async function removeReplicaDirectory(files: Files, path: string): Promise<void> {
  for (const { name } of (await files.list(path)) ?? []) await files.remove(`${path}/${name}`);
  await files.remove(path);
}

/** Removes the directories after the delay. Never rejects. */
export async function removeLeftovers(paths: readonly string[], removal: Removal): Promise<void> {
  const { files, clock, delayMs, signal, warn } = removal;
  if (paths.length === 0) return;
  await sleep(clock, delayMs, signal).catch(() => undefined);
  for (const path of paths) {
    if (signal.aborted) return;
    try {
      await removeReplicaDirectory(files, path);
    } catch (error) {
      warn(`Cannot remove "${path}": ${reason(error)}`, error);
    }
  }
}
