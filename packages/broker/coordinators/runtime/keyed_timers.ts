// Timers by key, each with a command. Extending a timer, as each heartbeat does with a member's
// session, sets no new timer of the clock until the old one has run.

import type { Clock, Timer } from "@odradek/base";

interface Due<Command> {
  command: Command;
  /** Monotonic ms. */
  deadlineMs: number;
  /** Monotonic ms at which the clock's timer runs; never after the deadline. */
  firesAtMs: number;
  timer: Timer;
}

export class KeyedTimers<Command> {
  readonly #clock: Clock;
  readonly #fire: (key: string, command: Command) => void;
  readonly #due = new Map<string, Due<Command>>();

  constructor(clock: Clock, fire: (key: string, command: Command) => void) {
    this.#clock = clock;
    this.#fire = fire;
  }

  get size(): number {
    return this.#due.size;
  }

  /** Sets the timer of a key, and replaces its earlier time and command. */
  set(key: string, afterMs: number, command: Command): void {
    const deadlineMs = this.#clock.monotonic() + afterMs;
    const known = this.#due.get(key);
    if (known !== undefined && known.firesAtMs <= deadlineMs) {
      known.command = command;
      known.deadlineMs = deadlineMs;
      return;
    }
    known?.timer.cancel();
    this.#due.set(key, {
      command,
      deadlineMs,
      firesAtMs: deadlineMs,
      timer: this.#clock.schedule(afterMs, () => this.#run(key)),
    });
  }

  cancel(key: string): void {
    this.#due.get(key)?.timer.cancel();
    this.#due.delete(key);
  }

  cancelAll(): void {
    for (const { timer } of this.#due.values()) timer.cancel();
    this.#due.clear();
  }

  #run(key: string): void {
    const due = this.#due.get(key);
    if (due === undefined) return;
    const leftMs = due.deadlineMs - this.#clock.monotonic();
    if (leftMs >= EARLY_MS_MAX) {
      // It will probably be extended again. Such timers run together, in one wakeup per second.
      const earlyMs = leftMs > 2 * ALIGNMENT_MS ? due.deadlineMs % ALIGNMENT_MS : 0;
      due.firesAtMs = due.deadlineMs - earlyMs;
      due.timer = this.#clock.schedule(leftMs - earlyMs, () => this.#run(key));
      return;
    }
    this.#due.delete(key);
    this.#fire(key, due.command);
  }
}

/** Timers of the system may run early by less than this. */
const EARLY_MS_MAX = 1;
const ALIGNMENT_MS = 1000;
