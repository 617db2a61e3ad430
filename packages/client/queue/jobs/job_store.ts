// What a queue keeps outside its job topics: the delay, due and dead-letter topics, and the
// scheduler that moves jobs among them.

import type { ConsumerHealth } from "../../groups/consumer_state.ts";
import { explained } from "../unsupported.ts";
import { JobWriter } from "./job_writer.ts";
import { Scheduler } from "./scheduler.ts";
import { QueueSetup, type QueueSetupOptions } from "./setup.ts";

const CLOSE_MS_MAX = 2000;

export class JobStore {
  readonly setup: QueueSetup;
  readonly writer: JobWriter;
  readonly #options: QueueSetupOptions;
  #scheduler: Scheduler | undefined;

  constructor(options: QueueSetupOptions) {
    this.#options = options;
    this.setup = new QueueSetup(options);
    this.writer = new JobWriter({ ...options, setup: this.setup });
  }

  get isScheduling(): boolean {
    return this.#scheduler?.hasJoined === true;
  }

  get health(): ConsumerHealth {
    return this.setup.isStuck ? "stuck" : (this.#scheduler?.health ?? "joining");
  }

  /** Settles when this worker's moves in progress are committed; undefined: there is none. */
  get moving(): Promise<unknown> | undefined {
    return this.#scheduler?.moving;
  }

  /** Schedules jobs until the signal aborts, after `setup.prepare`. Throws a permanent error. */
  async schedule(until: AbortSignal): Promise<void> {
    const { setup, writer } = this;
    const failing = new AbortController();
    const signal = AbortSignal.any([until, failing.signal]);
    setup.watch(signal).catch((error: unknown) => signal.aborted || failing.abort(error));
    try {
      while (!signal.aborted) {
        this.#scheduler = new Scheduler({ ...this.#options, setup, writer });
        await this.#scheduler.run(signal);
      }
    } catch (error) {
      failing.abort(explained(error, this.#options.groupId));
    }
    failing.signal.throwIfAborted();
  }

  close(): Promise<void> {
    return this.writer.close(CLOSE_MS_MAX);
  }
}
