// The port of time. Nothing else in the project reads a clock or sets a timer, so that a simulation
// can control time.

import { type ClockHistory, ClockWatch } from "./clock_steps.ts";

/** A scheduled task. Cancelling it again, or after it has run, does nothing. */
export interface Timer {
  cancel(): void;
}

/** Wall clock, monotonic clock and timers. */
export interface Clock {
  /** Wall clock, ms since 1970. May jump in both directions: for timestamps only. */
  now(): number;
  /** The steps of the wall clock so far, for `ageOf`. Absent: it is assumed to have none. */
  history?(): ClockHistory | undefined;
  /** Monotonic ms with a fraction, from an origin that all threads share: for every duration. */
  monotonic(): number;
  /** Runs `task` once, `ms` from now. */
  schedule(ms: number, task: () => void): Timer;
  /** Runs `task` once, after the input and output that is already pending. */
  soon(task: () => void): void;
}

/** The timers of a JavaScript runtime. */
export interface SystemTimers<Handle> {
  setTimeout(task: () => void, ms: number): Handle;
  clearTimeout(handle: Handle): void;
}

/** The longest delay of a system timer: one with a longer delay would run at once. */
const WAIT_MS_MAX = 2 ** 31 - 1;

/** Makes `Clock.schedule` from such timers, for delays of any length. */
export function scheduleBy<Handle>(timers: SystemTimers<Handle>): Clock["schedule"] {
  const schedule: Clock["schedule"] = (ms, task) => {
    if (ms > WAIT_MS_MAX) {
      let next = schedule(WAIT_MS_MAX, () => void (next = schedule(ms - WAIT_MS_MAX, task)));
      return { cancel: () => next.cancel() };
    }
    // An overdue task runs now. Node would warn of a negative delay.
    const timer = timers.setTimeout(task, Math.max(0, ms));
    return { cancel: () => timers.clearTimeout(timer) };
  };
  return schedule;
}

/** Read once: `performance` is a getter in Node.js, and fake timers replace both. */
const { performance, setImmediate } = globalThis;

const SYSTEM_TIME = { now: () => Date.now(), monotonic: () => performance.now() };

/** Each thread has its own. */
export const systemClockWatch: ClockWatch = new ClockWatch(SYSTEM_TIME);

/** The machine's clock. */
export const systemClock: Clock = {
  ...SYSTEM_TIME,
  history: () => systemClockWatch.check(),
  schedule: scheduleBy({ setTimeout, clearTimeout }),
  // Not a timer: timers that fall due while others run would delay all input.
  soon: (task) => void setImmediate(task),
};

interface AbortCallbacks {
  readonly all: Set<() => void>;
  readonly listener: () => void;
}

const abortCallbacks = new WeakMap<AbortSignal, AbortCallbacks>();

/**
 * Calls `callback` when a signal aborts that has not aborted yet. Returns the function that cancels
 * this. All callbacks of a signal share one listener, because `addEventListener` takes time in
 * proportion to the number of listeners.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const { all, listener } = abortCallbacks.get(signal) ?? newAbortCallbacks(signal);
  if (all.size === 0) signal.addEventListener("abort", listener, { once: true });
  all.add(callback);
  return () => {
    // A listener keeps the results of `AbortSignal.any` and `AbortSignal.timeout` alive.
    if (all.delete(callback) && all.size === 0) signal.removeEventListener("abort", listener);
  };
}

function newAbortCallbacks(signal: AbortSignal): AbortCallbacks {
  const all = new Set<() => void>();
  const listener = (): void => {
    for (const callback of all) callback();
    all.clear();
  };
  const callbacks = { all, listener };
  abortCallbacks.set(signal, callbacks);
  return callbacks;
}

/** Resolves after `ms`; rejects with the signal's reason as soon as it aborts. */
export function sleep(
  clock: Clock,
  ms: number,
  signal?: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const stop = (): void => {
      timer.cancel();
      reject(signal?.reason);
    };
    const timer = clock.schedule(ms, () => {
      unsubscribe?.();
      resolve();
    });
    const unsubscribe = signal && onAbort(signal, stop);
  });
}

/** Rejects as soon as the signal aborts, even if the operation is still in progress. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason);
    if (signal.aborted) stop();
    promise.then(resolve, reject).finally(onAbort(signal, stop));
  });
}
