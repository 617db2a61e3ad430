// When a member shows that it is alive. Programs do it themselves, by `heartbeat` and between
// messages. Where a handler takes too long for that, heartbeats go on beside it, until it looks as
// if it would never end: then others shall get its partitions.

import type { Clock, Timer } from "@odradek/base";
import type { ConsumerTerms } from "../consumer_terms.ts";

export interface HeartbeatsOptions
  extends Pick<ConsumerTerms, "heartbeatInterval" | "sessionTimeout" | "maxWaitTimeInMs"> {
  readonly clock: Clock;
  readonly send: () => Promise<void>;
  /** The program has given no sign of life for so many ms. No heartbeat goes on beside it. */
  readonly late: (silentMs: number) => void;
}

/** As long as Kafka's consumers may take by default, their `max.poll.interval.ms`. */
const SILENT_MS_MAX = 300_000;
/** How soon a member that waits for messages hears of a rebalance, at the latest. */
const IDLE_MS_MAX = 3000;

const DONE = Promise.resolve();

export class Heartbeats {
  readonly #options: HeartbeatsOptions;
  /** Between those beside a handler. */
  readonly #besideMs: number;
  readonly #idleMs: number;
  /** Monotonic ms of the last request by which the coordinator knows that the member is alive. */
  #seenMs = 0;
  /** Monotonic ms of the program's last sign of life. */
  #activeMs = 0;
  #sending: Promise<void> | undefined;
  #timer: Timer | undefined;
  #isLate = false;

  constructor(options: HeartbeatsOptions) {
    const { heartbeatInterval, sessionTimeout, maxWaitTimeInMs } = options;
    this.#options = options;
    this.#besideMs = Math.max(heartbeatInterval, sessionTimeout / 3);
    this.#idleMs = Math.max(heartbeatInterval, Math.min(maxWaitTimeInMs, IDLE_MS_MAX));
  }

  /** The member has joined. */
  begin(): void {
    this.#seenMs = this.#options.clock.monotonic();
    this.#activeMs = this.#seenMs;
    this.end();
    this.#schedule(this.#besideMs);
  }

  end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  get seenMs(): number {
    return this.#seenMs;
  }

  /** The program goes on. */
  active(nowMs: number): void {
    this.#activeMs = nowMs;
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this.#seenMs + this.#options.heartbeatInterval;
  }

  /** Monotonic ms of the next one while the member waits for messages. */
  get idleDueMs(): number {
    return this.#seenMs + this.#idleMs;
  }

  /** Whether the group may still have the member, though no response has arrived since. */
  mayBeAlive(nowMs: number): boolean {
    return nowMs < this.#seenMs + this.#options.sessionTimeout;
  }

  /** Sends one if it is due. All that ask at the same time share it. */
  beat(): Promise<void> {
    if (this.#sending !== undefined) return this.#sending;
    return this.isDue(this.#options.clock.monotonic()) ? this.#send() : DONE;
  }

  #send(): Promise<void> {
    this.#sending ??= this.#options
      .send()
      .then(() => {
        this.#seenMs = this.#options.clock.monotonic();
      })
      .finally(() => {
        this.#sending = undefined;
      });
    return this.#sending;
  }

  #schedule(waitMs: number): void {
    this.#timer = this.#options.clock.schedule(waitMs, () => void this.#beatBeside());
  }

  async #beatBeside(): Promise<void> {
    const timer = this.#timer;
    const { clock, late } = this.#options;
    const nowMs = clock.monotonic();
    const silentMs = nowMs - this.#activeMs;
    const isLate = silentMs >= SILENT_MS_MAX;
    if (isLate && !this.#isLate) late(silentMs);
    this.#isLate = isLate;
    // The program hears of a failure by its own next heartbeat.
    if (!isLate && nowMs >= this.#seenMs + this.#besideMs)
      await this.#send().catch(() => undefined);
    if (this.#timer !== timer) return;
    const leftMs = this.#seenMs + this.#besideMs - clock.monotonic();
    this.#schedule(leftMs > 0 ? leftMs : this.#besideMs / 4);
  }
}
