// Schedules the heartbeats of a member, and detects that its session has expired.

import { type Clock, sleep, type Timer } from "@odradek/base";

export interface SessionTiming {
  readonly heartbeatMs: number;
  readonly sessionTimeoutMs: number;
}

export interface HeartbeatOptions {
  readonly clock: Clock;
  /** Called for each heartbeat, because a coordinator may change the values. */
  readonly timing: () => SessionTiming;
  /**
   * Sends one heartbeat, and never rejects. Resolves to true if the coordinator has renewed the
   * session. The signal aborts when the response no longer matters.
   */
  readonly send: (signal: AbortSignal) => Promise<boolean>;
  /** Monotonic ms at which the application exceeds its processing time; infinite: it is waiting. */
  readonly lateMs: () => number;
  /** Called after `lateMs`. The heartbeats have stopped. */
  readonly late: () => void;
  /** Called after `sessionTimeoutMs` without a renewal. */
  readonly expired: () => void;
}

/** A session must survive the loss of two heartbeats. */
const HEARTBEATS_PER_SESSION_MIN = 3;

export class HeartbeatTimer {
  readonly #options: HeartbeatOptions;
  #running = new AbortController();
  #expiry: Timer | undefined;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
  }

  /** Starts a new session. */
  start(): void {
    this.stop();
    this.#running = new AbortController();
    this.#renew(this.#options.clock.monotonic());
    void this.#run(this.#running.signal);
  }

  stop(): void {
    this.#running.abort();
    this.#expiry?.cancel();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, timing, send, lateMs, late } = this.#options;
    while (!signal.aborted) {
      const { heartbeatMs, sessionTimeoutMs } = timing();
      const intervalMs = Math.min(heartbeatMs, sessionTimeoutMs / HEARTBEATS_PER_SESSION_MIN);
      const waitMs = Math.min(intervalMs, Math.max(0, lateMs() - clock.monotonic()));
      await sleep(clock, waitMs, signal).catch(() => undefined);
      if (signal.aborted) return;
      const sentMs = clock.monotonic();
      if (sentMs >= lateMs()) {
        this.stop();
        return late();
      }
      // The coordinator renews the session after `sentMs`, so the member notices an expiry first.
      if ((await send(signal)) && !signal.aborted) this.#renew(sentMs);
    }
  }

  #renew(fromMs: number): void {
    const { clock, timing, expired } = this.#options;
    const { sessionTimeoutMs } = timing();
    this.#expiry?.cancel();
    this.#expiry = clock.schedule(sessionTimeoutMs - (clock.monotonic() - fromMs), expired);
  }
}
