// The port of background work with an end: recovery scans, index rebuilds, large decompressions.
// The real driver hands jobs to a pool of threads, the simulated one runs them inline.

import type { Clock } from "./clock.ts";
import type { Files } from "./files.ts";

/**
 * A function that can run on another thread. Its arguments and result are cloned. It gets the files
 * and the clock of the thread that it runs on.
 */
export interface Job<Arguments, Result> {
  /** URL of the module that exports `run` under `name`. */
  readonly module: string;
  readonly name: string;
  /** The job costs no more than crossing threads, so that several are sent together. */
  readonly isBrief?: boolean;
  /** The job may take or wait for hours; others never wait for it. */
  readonly isLong?: boolean;
  /** A long job that mostly sleeps, so all such jobs of a log directory share one thread. */
  readonly isPaced?: boolean;
  readonly run: (
    arguments_: Arguments,
    files: Files,
    clock: Clock,
  ) => Promise<Result> | Result;
}

export interface Jobs {
  /**
   * Runs a job, and rejects with its error. If the signal aborts, rejects with the signal's reason:
   * at once if the job has not started, otherwise when its disk operations have ended and its files
   * are closed. From the abort on, the job's file operations throw and its timers never fire, so
   * the caller has to remove its temporary files.
   */
  run<Arguments, Result>(
    job: Job<Arguments, Result>,
    arguments_: Arguments,
    signal?: AbortSignal,
  ): Promise<Result>;
}

/**
 * The URL of a module in the same folder as the one at `url`, with the same extension: this
 * repository runs its sources (.ts), installed packages the compiled files (.js).
 */
export function moduleBeside(url: string, name: string): URL {
  return new URL(`./${name}${url.endsWith(".ts") ? ".ts" : ".js"}`, url);
}
