// Restarts a thread that may fail without ending the node, and detects that it hangs.

import type { Worker } from "node:worker_threads";
import { type Clock, Fault, sleep, unlessAborted } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { PortCalls } from "@odradek/network";

export interface SupervisionOptions {
  readonly clock: Clock;
  /** Aborts when the node stops. */
  readonly signal: AbortSignal;
  /** Called before each backoff. */
  readonly failed: (error: unknown) => void;
}

const BACKOFF_MS_MIN = 500;
const BACKOFF_MS_MAX = 30_000;
const PING_INTERVAL_MS = 10_000;
/** Counted in pings, not in time, so that a suspended machine does not look like a hung thread. */
const MISSED_PINGS_MAX = 6;
const RESPONSE_MS_MAX = 1000;

/** `runThread` rejects when its thread has failed or the node stops. */
export async function restartUntilStopped(
  runThread: () => Promise<void>,
  { clock, signal, failed }: SupervisionOptions,
): Promise<void> {
  let retries = 0;
  while (!signal.aborted) {
    const beganMs = clock.monotonic();
    const error = await runThread().catch((cause: unknown) => cause);
    if (signal.aborted) break;
    if (clock.monotonic() - beganMs > 2 * BACKOFF_MS_MAX) retries = 0;
    failed(error);
    const backoffMs = exponentialBackoff(retries++, BACKOFF_MS_MIN, BACKOFF_MS_MAX);
    await sleep(clock, backoffMs, signal).catch(() => undefined);
  }
}

/** When the worker throws or exits, its calls fail and the returned signal aborts. */
export function failureSignal(worker: Worker, calls: PortCalls): AbortSignal {
  const failed = new AbortController();
  const fail = (error: Error): void => {
    calls.fail(error);
    failed.abort(error);
  };
  worker.on("error", fail);
  worker.on("exit", (code) => fail(new Error(`its thread exited with status ${code}`)));
  return failed.signal;
}

/** Rejects when the signal aborts or the thread stops responding. */
export async function pingUntilSilent(
  calls: PortCalls,
  clock: Clock,
  signal: AbortSignal,
): Promise<never> {
  let missed = 0;
  while (missed < MISSED_PINGS_MAX) {
    missed++;
    calls.ask("ping").then(
      () => (missed = 0),
      () => undefined,
    );
    await sleep(clock, PING_INTERVAL_MS, signal);
  }
  const seconds = (MISSED_PINGS_MAX * PING_INTERVAL_MS) / 1000;
  throw new Fault("process", `its thread has not responded for ${seconds} s`);
}

/** Undefined if there is no call, or it fails, or its thread is too busy to respond in time. */
export async function briefly<Result>(
  response: Promise<Result> | undefined,
  timeoutMs = RESPONSE_MS_MAX,
): Promise<Result | undefined> {
  if (response === undefined) return undefined;
  return await unlessAborted(response, AbortSignal.timeout(timeoutMs)).catch(() => undefined);
}
