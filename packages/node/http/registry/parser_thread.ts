// Runs schema jobs, one at a time, on a thread that exists only while there is work. The parsers
// limit their own steps; the heap limit and the timeout here catch whatever they miss.

import { Worker } from "node:worker_threads";
import type { Clock, Timer } from "@odradek/base";
import { Turns } from "@odradek/base/turns";
import { type PortCalls, portCalls } from "@odradek/network";
import type { RunJob } from "@odradek/registry";
import { heapLimits } from "../../memory/heap_limits.ts";
import { memoryBytes } from "../../memory/limit.ts";

export interface ParserThreadOptions {
  /** A module that serves the call `run`. */
  readonly entry: URL;
  readonly clock: Clock;
}

/** Generous, because the machine may be busy. */
const JOB_MS_MAX = 30_000;
const IDLE_MS_MAX = 60_000;

export class ParserThread {
  readonly #options: ParserThreadOptions;
  readonly #turns = new Turns();
  #thread: { readonly calls: PortCalls; stop(cause: Error): void } | undefined;
  #timer: Timer | undefined;

  constructor(options: ParserThreadOptions) {
    this.#options = options;
  }

  readonly run: RunJob = (name, argument) =>
    this.#turns.take("", async () => {
      this.#thread ??= this.#start();
      this.#stopAfter(JOB_MS_MAX, `it took more than ${JOB_MS_MAX / 1000} s`);
      try {
        return await this.#thread.calls.ask<never>("run", [name, argument]);
      } finally {
        this.#stopAfter(IDLE_MS_MAX, "the parser was idle");
      }
    });

  #start() {
    const { schemaParser } = heapLimits(memoryBytes());
    const resourceLimits = { maxOldGenerationSizeMb: schemaParser / 2 ** 20 };
    const worker = new Worker(this.#options.entry, { name: "schema-parser", resourceLimits });
    const calls = portCalls(worker);
    const stop = (cause: Error): void => {
      if (this.#thread?.calls === calls) this.#thread = undefined;
      calls.fail(cause);
      void worker.terminate();
    };
    worker.on("error", stop);
    return { calls, stop };
  }

  #stopAfter(ms: number, why: string): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.schedule(ms, () => this.#thread?.stop(new Error(why)));
  }
}
