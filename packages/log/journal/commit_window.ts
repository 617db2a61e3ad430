// Decides when a journal's next commit begins.
//
// Concurrent senders should share a commit: each commit costs CPU time and disk operations, and
// senders that take turns, as a follower's fetchers would, wait for each other's syncs. So a commit
// waits briefly for as many requests as were recently pending at once. A lone sender never waits,
// because its own request is the only one that is expected.
//
// A follower's fetchers cannot fetch while they wait, so each delay makes their next records later
// too. While they are busy, a commit therefore waits for their responses, and for nothing else.

import type { Clock, Timer } from "@odradek/base";

/** A wait ends one period after a fast commit began, or shortly after a slow one has ended. */
export const WINDOW_MS = { period: 4, afterSlow: 1 } as const;
/** The longest wait for the responses of busy leaders. */
export const FETCH_WAIT_MS = 2;
const SLOW_COMMIT_MS = 2;
/** The cost of a larger commit follows its size, so a wait would only leave the disk idle. */
export const WORTHWHILE_BYTES = 128 * 1024;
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
  readonly begin: () => void;
  timer: Timer;
}

export class CommitWindow {
  readonly #clock: Clock;
  /** Requests in the next commit. The appends of one synchronous run count as one request. */
  #requests = 0;
  #bytes = 0;
  #committedRequests = 0;
  #expectedRequests = 0;
  #isInRequest = false;
  /** Monotonic. */
  #beganMs = 0;
  #closesMs = 0;
  #wait: Wait | undefined;
  /** The requests that would have been in the next commit without a wait; -1: none has waited. */
  #requestsBeforeWait = -1;
  #commits = 0;
  #expectedFetches = 0;
  #uselessWaits = 0;
  #pausedCommits = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  noteAppend(sizeBytes: number): void {
    this.#bytes += sizeBytes;
    if (!this.#isInRequest) {
      this.#isInRequest = true;
      void RESOLVED.then(this.#endRequest);
      this.#requests++;
    }
    if (this.#isComplete()) this.#close();
  }

  /**
   * Announces a fetch that is sent right after a commit, and will probably return records. Returns
   * the number of the commit that waits for it, or undefined if commits do not wait now.
   */
  expectFetch(): number | undefined {
    if (this.#pausedCommits > 0 || this.#expectedRequests <= 1) return undefined;
    if (this.#expectedFetches++ === 0) {
      const wait = this.#wait;
      this.#closesMs = this.#clock.monotonic() + FETCH_WAIT_MS;
      wait?.timer.cancel();
      if (wait !== undefined) wait.timer = this.#clock.schedule(FETCH_WAIT_MS, this.#close);
    }
    return this.#commits;
  }

  /** The commit begins at the end of the turn at the earliest, so it has the response's records. */
  fetchReturned(commit: number): void {
    if (commit !== this.#commits || --this.#expectedFetches > 0) return;
    this.#closesMs = 0;
    this.#close();
  }

  /** Calls `begin` when the next commit is due, and at the earliest at the end of this turn. */
  whenDue(begin: () => void): void {
    // The senders that the previous commit has confirmed announce their fetches in this turn.
    this.#clock.soon(() => {
      const isDue = this.#pausedCommits > 0 || this.#isComplete();
      const remainingMs = isDue ? 0 : this.#closesMs - this.#clock.monotonic();
      if (remainingMs <= 0) return begin();
      this.#requestsBeforeWait = this.#requests;
      this.#wait = { begin, timer: this.#clock.schedule(remainingMs, this.#close) };
    });
  }

  commitBegan(): void {
    if (this.#requestsBeforeWait >= 0) {
      this.#uselessWaits = this.#requests > this.#requestsBeforeWait ? 0 : this.#uselessWaits + 1;
      if (this.#uselessWaits >= PAUSE.afterWaits) this.#pausedCommits = PAUSE.commits;
    }
    this.#requestsBeforeWait = -1;
    this.#commits++;
    this.#expectedFetches = 0;
    this.#committedRequests = this.#requests;
    this.#requests = 0;
    this.#bytes = 0;
    this.#beganMs = this.#clock.monotonic();
  }

  commitEnded(): void {
    const pending = this.#committedRequests + this.#requests;
    this.#expectedRequests = Math.max(pending, this.#expectedRequests - EXPECTATION_DECAY);
    const nowMs = this.#clock.monotonic();
    const isSlow = nowMs - this.#beganMs >= SLOW_COMMIT_MS;
    if (this.#expectedFetches === 0) {
      this.#closesMs = isSlow ? nowMs + WINDOW_MS.afterSlow : this.#beganMs + WINDOW_MS.period;
    }
    this.#pausedCommits = isSlow ? 0 : Math.max(0, this.#pausedCommits - 1);
  }

  #isComplete(): boolean {
    if (this.#bytes >= WORTHWHILE_BYTES) return true;
    return this.#expectedFetches === 0 && this.#requests >= this.#expectedRequests;
  }

  readonly #close = (): void => {
    const wait = this.#wait;
    if (wait === undefined) return;
    this.#wait = undefined;
    wait.timer.cancel();
    this.#clock.soon(wait.begin);
  };

  readonly #endRequest = (): void => {
    this.#isInRequest = false;
  };
}
