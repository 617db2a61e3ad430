// Runs the long computations of a thread's requests one after another, a slice in each turn of the
// event loop. Other requests then wait for one slice, however many long ones are in progress.

import type { Clock } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { RequestContext } from "../context.ts";

/** About 1.5 ms. It is a count, so that simulations stay deterministic. */
const SLICE_STEPS = 150;
/** A busy thread has few turns. Further slices get a quarter of its time, up to this per turn. */
const TURN_MS_MAX = 10;

/** Runs one slice, and returns whether the computation has ended. */
type RunSlice = () => boolean;

/** By the clock of each thread. A queue exists only while it has work. */
const queues = new WeakMap<Clock, RunSlice[]>();

export type SlicedRequest = Pick<RequestContext, "signal" | "slicedMs">;

/**
 * Returns the result synchronously if one slice is enough. Rejects with the reason of the request's
 * signal if that aborts, since a client that has gone must not delay the others.
 */
export function runSliced<T>(
  clock: Clock,
  steps: Steps<T>,
  request?: SlicedRequest,
): T | Promise<T> {
  const first = advance(steps);
  if (first !== undefined) return first.value;
  return new Promise((resolve, reject) => {
    enqueue(clock, () => {
      try {
        request?.signal.throwIfAborted();
        const beganMs = clock.monotonic();
        const end = advance(steps);
        if (request) request.slicedMs = (request.slicedMs ?? 0) + clock.monotonic() - beganMs;
        if (end === undefined) return false;
        resolve(end.value);
      } catch (error) {
        reject(error);
      }
      return true;
    });
  });
}

/** Takes more than one slice, so that the steps after it run in the queue. */
export function* enterQueue(): Steps {
  for (let i = 0; i < SLICE_STEPS; i++) yield;
}

function advance<T>(steps: Steps<T>): IteratorReturnResult<T> | undefined {
  for (let i = 0; i < SLICE_STEPS; i++) {
    const step = steps.next();
    if (step.done === true) return step;
  }
  return undefined;
}

function enqueue(clock: Clock, work: RunSlice): void {
  const known = queues.get(clock);
  if (known !== undefined) return void known.push(work);
  const queue = [work];
  queues.set(clock, queue);
  let pausedMs = clock.monotonic();
  const turn = (): void => {
    const beganMs = clock.monotonic();
    const endMs = beganMs + Math.min(TURN_MS_MAX, (beganMs - pausedMs) / 3);
    const runSlice = queue[0] as RunSlice;
    let hasEnded = runSlice();
    while (!hasEnded && clock.monotonic() < endMs) hasEnded = runSlice();
    // The turn ends with a computation, because its response is written next.
    if (hasEnded) queue.shift();
    pausedMs = clock.monotonic();
    if (queue.length > 0) clock.soon(turn);
    else queues.delete(clock);
  };
  clock.soon(turn);
}
