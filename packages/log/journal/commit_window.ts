// Decides when a journal's next commit begins.
//
// Concurrent senders should share a commit: each commit costs CPU time and disk operations, and
// senders that take turns, as a follower's fetchers would, wait for each other's syncs. So a commit
// waits briefly for as many requests as were recently pending at once. A lone sender never waits,
// because its own request is the only one that is expected.

import type { Clock, Timer } from "@odradek/base";

/** A wait ends one period after a fast commit began, or shortly after a slow one has ended. */
export const WINDOW_MS = { period: 4, afterSlow: 1 } as const;
const SLOW_COMMIT_MS = 2;
/** With each commit, so many requests fewer are expected. */
const EXPECTATION_DECAY = 1 / 8;
/**
 * After so many consecutive waits that no request has joined, so many commits do not wait. The
 * other senders probably depend on the one that is waiting, as the steps of a transaction do.
 * A slow disk has no pause, since a sync that is not shared costs more than a useless wait.
 */
const PAUSE = { afterWaits: 3, commits: 32 } as const;

const RESOLVED = Promise.resolve();

interface Wait {
  readonly timer: Timer;
  readonly begin: () => void;
  /** The requests in the commit when the wait began. */
  readonly requests: number;
}

export class CommitWindow {
  readonly #clock: Clock;
  /** Requests in the next commit. The appends of one synchronous run count as one request. */
  #requests = 0;
  #committedRequests = 0;
  #expectedRequests = 0;
  #isInRequest = false;
  /** Monotonic. */
  #beganMs = 0;
  #closesMs = 0;
  #wait: Wait | undefined;
  #uselessWaits = 0;
  #pausedCommits = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  noteAppend(): void {
    if (this.#isInRequest) return;
    this.#isInRequest = true;
    void RESOLVED.then(this.#endRequest);
    if (++this.#requests >= this.#expectedRequests) this.#close();
  }

  /** Calls `begin` when the next commit is due, and at the earliest at the end of this turn. */
  whenDue(begin: () => void): void {
    const clock = this.#clock;
    const requests = this.#requests;
    if (this.#pausedCommits > 0 || requests >= this.#expectedRequests) return clock.soon(begin);
    const remainingMs = this.#closesMs - clock.monotonic();
    if (remainingMs <= 0) return clock.soon(begin);
    this.#wait = { timer: clock.schedule(remainingMs, this.#close), begin, requests };
  }

  commitBegan(): void {
    this.#committedRequests = this.#requests;
    this.#requests = 0;
    this.#beganMs = this.#clock.monotonic();
  }

  commitEnded(): void {
    const pending = this.#committedRequests + this.#requests;
    this.#expectedRequests = Math.max(pending, this.#expectedRequests - EXPECTATION_DECAY);
    const nowMs = this.#clock.monotonic();
    const isSlow = nowMs - this.#beganMs >= SLOW_COMMIT_MS;
    this.#closesMs = isSlow ? nowMs + WINDOW_MS.afterSlow : this.#beganMs + WINDOW_MS.period;
    this.#pausedCommits = isSlow ? 0 : Math.max(0, this.#pausedCommits - 1);
  }

  readonly #close = (): void => {
    const wait = this.#wait;
    if (wait === undefined) return;
    this.#wait = undefined;
    wait.timer.cancel();
    this.#clock.soon(wait.begin);
    this.#uselessWaits = this.#requests > wait.requests ? 0 : this.#uselessWaits + 1;
    if (this.#uselessWaits >= PAUSE.afterWaits) this.#pausedCommits = PAUSE.commits;
  };

  readonly #endRequest = (): void => {
    this.#isInRequest = false;
  };
}
