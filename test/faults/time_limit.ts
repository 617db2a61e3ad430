// Ends the wait for something that hangs, so that the run fails with its logs.

import { setTimeout as sleep } from "node:timers/promises";

const STEP_MS_MAX = 600_000;

export function withinLimit<T>(what: string, work: Promise<T>, ms = STEP_MS_MAX): Promise<T> {
  const error = new Error(`Timed out after ${ms / 1000} s: ${what}`);
  return Promise.race([
    work,
    sleep(ms, undefined, { ref: false }).then(() => Promise.reject(error)),
  ]);
}
