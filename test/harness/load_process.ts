// A steady load in a process of its own, whose latencies do not include the pauses of its parent.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { type LoadOptions, NumberedLoad } from "./load.ts";
import { until } from "./wait.ts";

export interface LoadSample {
  /** The latency in ms of each record that was acknowledged since the last sample. */
  readonly times: readonly number[];
  readonly failed: number;
}

export class LoadProcess implements Disposable {
  readonly #child: ChildProcess;
  readonly #exit = new AbortController();
  #last: Promise<unknown> = Promise.resolve();

  constructor(addresses: string, options: LoadOptions) {
    this.#child = fork(import.meta.filename, [addresses, JSON.stringify(options)]);
    this.#child.once("exit", () => this.#exit.abort(new Error("The load process has exited")));
  }

  /** `stop` ends the load, and waits for the records in flight. */
  sample(command: "take" | "stop" = "take"): Promise<LoadSample> {
    const sampled = this.#last.then(async () => {
      this.#child.send(command);
      return (await once(this.#child, "message", { signal: this.#exit.signal }))[0] as LoadSample;
    });
    this.#last = sampled;
    return sampled;
  }

  /** Waits for at least one latency. Otherwise a complete stall would have a p99 of 0. */
  nonEmptySample(): Promise<LoadSample> {
    return until("a record of the load is acknowledged", async () => {
      const sample = await this.sample();
      return sample.times.length > 0 && sample;
    });
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }
}

if (import.meta.main) {
  const [addresses = "", options = ""] = process.argv.slice(2);
  const load = new NumberedLoad(addresses, JSON.parse(options) as LoadOptions);
  const respond = async (command: unknown): Promise<void> => {
    if (command === "stop") await load.stop();
    process.send?.({ times: load.takeLatencies(), failed: load.failed });
  };
  process.on("message", (command) => void respond(command));
  process.on("disconnect", () => process.exit());
}
