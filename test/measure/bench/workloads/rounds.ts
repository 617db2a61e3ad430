// The warm-up and the rounds of one workload. The order of the brokers alternates between rounds,
// so that a disturbance affects all of them.

import { setTimeout as sleep } from "node:timers/promises";
import { reason } from "@odradek/base";
import { numberText } from "../table.ts";
import {
  activeReactorsText,
  isWarm,
  keptRate,
  metricsOf,
  type Series,
  type Window,
} from "./metrics.ts";
import type { Plan } from "./options.ts";
import type { RunWindow, Target } from "./scenario.ts";
import { trackUsage } from "./usage.ts";

const IDLE = { sampleMs: 200, maxCpuSeconds: 0.04, maxSamples: 50 } as const;

export interface Bench {
  readonly targets: readonly Target[];
  /** The results so far, which `measure` extends. */
  readonly series: Series[];
  readonly signal: AbortSignal;
  /** Stores the results so far. */
  save(): void;
}

export async function measure(plan: Plan, bench: Bench): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const runs = bench.targets
    .filter(({ kind }) => kind !== "spread" || plan.isSpread)
    .map((target) => cleanup.use(new Run(plan, target, bench)));
  bench.series.push(...runs.map(({ series }) => series));
  // Kafka takes longest, so it is first: no broker is then idle for long before its rounds.
  for (const run of runs.toReversed()) await run.warmUp();
  for (let round = 0; round < plan.rounds; round++) {
    for (const run of round % 2 === 0 ? runs.toReversed() : runs) await run.addWindow("rounds");
  }
}

/** One workload on one cluster. Its failure does not end the other runs. */
class Run implements AsyncDisposable {
  readonly series: Series;
  readonly #plan: Plan;
  readonly #target: Target;
  readonly #bench: Bench;
  readonly #cleanup = new AsyncDisposableStack();
  /** Undefined before the setup and after a failure. */
  #runWindow: RunWindow | undefined;

  constructor(plan: Plan, target: Target, bench: Bench) {
    this.series = { workload: plan.workload, subject: target.name, warmup: [], rounds: [] };
    this.#plan = plan;
    this.#target = target;
    this.#bench = bench;
  }

  async warmUp(): Promise<void> {
    this.#log("setting up");
    const context = { target: this.#target, cleanup: this.#cleanup, signal: this.#bench.signal };
    await this.#attempt(async () => {
      this.#runWindow = await this.#plan.scenario({ ...this.#plan, ...context });
    });
    const deadlineMs = performance.now() + 1000 * this.#plan.maxWarmupSeconds;
    while (this.#runWindow && !isWarm(this.series.warmup) && performance.now() < deadlineMs) {
      await this.addWindow("warmup");
    }
  }

  addWindow(phase: "warmup" | "rounds"): Promise<void> {
    return this.#attempt(async () => {
      if (this.#runWindow === undefined) return;
      const window = await this.#runWindow();
      const number = this.series[phase].push(window);
      this.#log(`${phase === "warmup" ? "warm-up" : "round"} ${number}: ${summaryOf(window)}`);
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#attempt(() => this.#cleanup.disposeAsync());
  }

  async #attempt(step: () => Promise<void>): Promise<void> {
    try {
      await step();
      await this.#untilIdle();
    } catch (error) {
      this.#bench.signal.throwIfAborted();
      this.#log(`FAILED: ${reason(error)}`);
      this.series.failure ??= reason(error);
      this.#runWindow = undefined;
    }
    this.#bench.save();
  }

  /** Keeps background work, such as the deletion of topics, out of the next window. */
  async #untilIdle(): Promise<void> {
    const { pids } = this.#target;
    for (let sample = 0; sample < IDLE.maxSamples; sample++) {
      const usage = trackUsage(pids);
      await sleep(IDLE.sampleMs, undefined, { signal: this.#bench.signal });
      if (usage().cpuSeconds <= IDLE.maxCpuSeconds * pids.length) return;
    }
    this.#log("WARNING: still busy without load");
  }

  #log(line: string): void {
    const { workload, subject } = this.series;
    console.error(`[${process.uptime().toFixed(0)} s] ${workload}, ${subject}, ${line}`);
  }
}

function summaryOf(window: Window): string {
  const reactors = activeReactorsText([window]);
  return [
    ...Object.entries(metricsOf(window)).map(([name, value]) => `${name} ${numberText(value)}`),
    ...(reactors === "" ? [] : [`reactors ${reactors}`]),
    ...(keptRate(window) ? [] : ["MISSED THE RATE"]),
  ].join(", ");
}
