// The retry strategy of S3 requests. A store that throttles is working, so it gets much more time
// than one that fails. The SDK classifies the errors, and repeats a request with identical bytes.

import { type Clock, sleep, systemRandom } from "@odradek/base";
import { exponentialBackoff, withJitter } from "@odradek/base/async/backoff";

export interface S3RetryOptions {
  readonly clock: Clock;
  /** Cancels the backoff, which then fails the request. */
  readonly signal: AbortSignal;
  /** No retry starts later than this after the first attempt. It replaces `THROTTLING_MS_MAX`. */
  readonly callTimeoutMs: number | undefined;
  /** An attempt that fails after this time is not retried. */
  readonly slowAttemptMs?: number;
}

/** The state of one request. The SDK passes it from each attempt to the next. */
interface RetryToken {
  getRetryCount(): number;
  getRetryDelay(): number;
}

interface RequestState extends RetryToken {
  readonly startMs: number;
  attemptStartMs: number;
  failures: number;
  throttlings: number;
}

interface FailedAttempt {
  readonly errorType: string;
  /** The Retry-After header. */
  readonly retryAfterHint?: Date;
}

/** Attempts that fail with a network error, a timeout or a server error. */
export const ATTEMPTS_MAX = 3;
const FAILURE_BACKOFF_MS = 50;
const THROTTLING_MS_MAX = 30_000;
const THROTTLING_BACKOFF_MS = 250;
const BACKOFF_MS_MAX = 5000;

/** Implements the SDK's `RetryStrategyV2`. */
export class S3Retries {
  readonly #options: S3RetryOptions;

  constructor(options: S3RetryOptions) {
    this.#options = options;
  }

  async acquireInitialRetryToken(): Promise<RetryToken> {
    const startMs = this.#options.clock.monotonic();
    const state: RequestState = {
      startMs,
      attemptStartMs: startMs,
      failures: 0,
      throttlings: 0,
      getRetryCount: () => state.failures + state.throttlings,
      getRetryDelay: () => 0,
    };
    return state;
  }

  /** Resolves after the backoff. If it rejects, the SDK throws the error of the last attempt. */
  async refreshRetryTokenForRetry(token: RetryToken, attempt: FailedAttempt): Promise<RetryToken> {
    const { clock, signal, callTimeoutMs, slowAttemptMs = Infinity } = this.#options;
    const state = token as RequestState;
    const isThrottled = attempt.errorType === "THROTTLING";
    const delayMs = isThrottled
      ? this.#afterThrottling(state, attempt)
      : afterFailure(state, attempt);
    const limitMs = callTimeoutMs ?? (isThrottled ? THROTTLING_MS_MAX : Infinity);
    const nowMs = clock.monotonic();
    const isSlow = nowMs - state.attemptStartMs >= slowAttemptMs;
    if (delayMs === undefined || isSlow || nowMs + delayMs - state.startMs > limitMs) {
      throw new Error("The request is not retried");
    }
    await sleep(clock, delayMs, signal);
    state.attemptStartMs = clock.monotonic();
    return state;
  }

  recordSuccess(): void {
    // Requests share no state.
  }

  #afterThrottling(state: RequestState, { retryAfterHint }: FailedAttempt): number {
    const backoffMs = exponentialBackoff(
      state.throttlings++,
      THROTTLING_BACKOFF_MS,
      BACKOFF_MS_MAX,
    );
    const requestedMs = retryAfterHint ? retryAfterHint.getTime() - this.#options.clock.now() : 0;
    return Math.max(withJitter(backoffMs, systemRandom), Math.min(requestedMs, BACKOFF_MS_MAX));
  }
}

function afterFailure(state: RequestState, { errorType }: FailedAttempt): number | undefined {
  if (errorType !== "TRANSIENT" || ++state.failures === ATTEMPTS_MAX) return undefined;
  return withJitter(FAILURE_BACKOFF_MS * state.failures, systemRandom);
}
