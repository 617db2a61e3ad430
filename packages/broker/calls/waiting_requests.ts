// The produce and fetch requests that wait for a reactor's partitions. Each is one record, which is
// among the waiters of its partitions. All share one timer.
//
// A wait usually ends in the middle of a partition's change, where its request must not use
// partitions. So the request continues afterwards, together with all others that have ended.

import type { Clock } from "@odradek/base";
import { Deadlines, type Expiring, NO_DEADLINE } from "@odradek/base/async/deadlines";
import { PendingResult } from "@odradek/base/async/pending";

const RESOLVED = Promise.resolve();

export abstract class WaitingRequest<T> extends PendingResult<T> implements Expiring {
  deadlineMs = 0;
  deadlineIndex = NO_DEADLINE;

  abstract expire(): void;

  /** Settles the request after `WaitingRequests.end`. It must not throw. */
  abstract resume(): void;
}

type AnyRequest = Expiring & Pick<WaitingRequest<unknown>, "resume">;

export class WaitingRequests {
  readonly #clock: Clock;
  readonly #deadlines: Deadlines;
  #ended: AnyRequest[] = [];
  #endedAfterInput: AnyRequest[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#deadlines = new Deadlines(clock);
  }

  add(request: AnyRequest, timeoutMs: number): void {
    this.#deadlines.add(request, timeoutMs);
  }

  /** The request resumes when the current work has returned. */
  end(request: AnyRequest): void {
    this.#deadlines.remove(request);
    if (this.#ended.push(request) === 1) void RESOLVED.then(this.#resumeEnded);
  }

  /** The request resumes after the input that is already pending, and so sees its effects. */
  endAfterInput(request: AnyRequest): void {
    this.#deadlines.remove(request);
    if (this.#endedAfterInput.push(request) === 1) this.#clock.soon(this.#resumeAfterInput);
  }

  readonly #resumeEnded = (): void => {
    const requests = this.#ended;
    this.#ended = [];
    for (const request of requests) request.resume();
  };

  readonly #resumeAfterInput = (): void => {
    const requests = this.#endedAfterInput;
    this.#endedAfterInput = [];
    for (const request of requests) request.resume();
  };
}
