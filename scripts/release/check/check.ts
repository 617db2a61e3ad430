// Runs the steps of a release check one at a time, and reports those that did not pass.

import { join } from "node:path";
import { INTERRUPTED } from "../../tasks/process_group.ts";
import type { Clone } from "./clone.ts";

export interface Run {
  readonly name: string;
  /** The arguments of scripts/run.ts. */
  readonly args: readonly string[];
}

export interface CheckOptions {
  readonly clone: Pick<Clone, "run">;
  readonly logFolder: string;
  /** The time for all steps together. */
  readonly timeoutMs: number;
  /** The time for one step, so that a hang leaves time for the others. */
  readonly stepTimeoutMs: number;
  readonly signal: AbortSignal;
  readonly print: (line: string) => void;
}

/** Returns whether every step passed. A step that did not start has failed. */
export async function runCheck(runs: readonly Run[], options: CheckOptions): Promise<boolean> {
  const { clone, logFolder, signal, print } = options;
  const deadlineMs = performance.now() + options.timeoutMs;
  const failures: string[] = [];
  for (const [index, { name, args }] of runs.entries()) {
    const startMs = performance.now();
    const timeoutMs = Math.floor(Math.min(deadlineMs - startMs, options.stepTimeoutMs));
    const command = `node scripts/run.ts ${args.join(" ")}`;
    if (signal.aborted || timeoutMs <= 0) {
      const cause = signal.aborted ? INTERRUPTED : "The check's time is over";
      failures.push(`${name}: not run. ${cause}\n  ${command}`);
      continue;
    }
    const logPath = join(logFolder, `${name}.log`);
    print(`[${index + 1}/${runs.length}] ${command}`);
    const failure = await clone.run(args, { logPath, timeoutMs, signal });
    const seconds = Math.round((performance.now() - startMs) / 1000);
    print(`${failure === undefined ? "ok  " : "FAIL"} ${name} (${seconds} s)`);
    if (failure !== undefined) failures.push(`${name}: ${failure}\n  ${command}\n  ${logPath}`);
  }
  for (const failure of failures) print(`failed: ${failure}`);
  print(`${runs.length - failures.length} passed, ${failures.length} failed`);
  return failures.length === 0;
}
