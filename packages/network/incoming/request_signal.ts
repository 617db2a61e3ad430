// The `signal` of a connection's requests. A client that has sent EOF may still read responses, but
// usually it is gone. Its requests are served, but they stop waiting for records or a controller.

import type { Clock, Timer } from "@odradek/base";

/** How long a request may wait once its client has sent EOF. */
export const EOF_GRACE_MS = 2000;
/** These get no grace period: an early response is valid, and failover relies on their abort. */
const LONG_POLLS: ReadonlySet<string> = new Set(["Fetch", "ShareFetch"]);

interface RunningRequest {
  readonly api: string;
}

export class RequestSignal {
  readonly #clock: Clock;
  #controller = new AbortController();
  /** The signal for the next request. */
  current: AbortSignal = this.#controller.signal;
  #limited: RunningRequest | undefined;
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts the grace period of the newest request, unless it has already started. */
  limitWait(request: RunningRequest | undefined): void {
    if (request === undefined || request === this.#limited) return;
    this.#limited = request;
    this.#timer?.cancel();
    if (LONG_POLLS.has(request.api)) this.#interrupt();
    else this.#timer = this.#clock.schedule(EOF_GRACE_MS, () => this.#interrupt());
  }

  /** Ends the wait of the running request, if an early response to it is valid. */
  endLongPoll({ api }: RunningRequest): void {
    if (LONG_POLLS.has(api)) this.#interrupt();
  }

  abort(cause?: Error): void {
    this.#timer?.cancel();
    this.#controller.abort(cause ?? new DOMException("The connection has ended", "AbortError"));
  }

  /** Aborts the running requests, but not later ones. */
  #interrupt(): void {
    this.abort();
    this.#controller = new AbortController();
    this.current = this.#controller.signal;
  }
}
