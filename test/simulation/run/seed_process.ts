// A child process that runs seeds. One that dies or hangs fails its seed, and the next seed gets
// another process.

import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { systemClock } from "@odradek/base";
import { cpuMsOf, watchForHang } from "./hang_watch.ts";
import { type Outcome, outcomeOfNone } from "./outcome.ts";
import type { SimulationName } from "./simulations.ts";

const CHILD = fileURLToPath(new URL("child.ts", import.meta.url));
/** Most of what a seed makes dies young, and of what fails only the first line is shown. */
const FLAGS = [
  "--conditions=odradek",
  "--min-semi-space-size=128",
  "--max-semi-space-size=128",
  // All processors have a seed.
  "--no-parallel-scavenge",
  "--stack-trace-limit=0",
];

export interface SeedProcessOptions {
  /** The name of one that is to be planted. */
  readonly bug?: string;
  /** See `SeedOptions`. */
  readonly reactors?: number | undefined;
}

export class SeedProcess {
  readonly #arguments: readonly string[];
  #child: ChildProcess | undefined;

  constructor(simulation: SimulationName, { bug, reactors }: SeedProcessOptions = {}) {
    this.#arguments = [simulation, bug ?? "", reactors === undefined ? "" : String(reactors)];
  }

  /** One after the other. */
  async run(seed: number): Promise<Outcome> {
    const child = this.#child ??= fork(CHILD, this.#arguments, { execArgv: FLAGS });
    const outcome = await outcomeFrom(child, seed);
    if (outcome.failure?.checker === "process") this.end();
    return outcome;
  }

  end(): void {
    this.#child?.kill("SIGKILL");
    this.#child = undefined;
  }
}

function outcomeFrom(child: ChildProcess, seed: number): Promise<Outcome> {
  return new Promise((resolve) => {
    const done = (outcome: Outcome): void => {
      stopWatching();
      child.removeAllListeners();
      resolve(outcome);
    };
    const failed = (message: string): void => done(outcomeOfNone(seed, message));
    const stopWatching = watchForHang(systemClock, () => cpuMsOf(child.pid), failed);
    child.once("message", (outcome) => done(outcome as Outcome));
    child.once("error", (error) => failed(`It could not be run: ${error.message}`));
    child.once("exit", (code, signal) => failed(`Its process ended with ${signal ?? code}`));
    child.send(seed);
  });
}
