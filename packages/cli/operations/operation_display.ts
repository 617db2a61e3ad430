// Shows the events of a running operation. Progress is a status line on a terminal, and a line
// every ten seconds in a pipe or a CI log.

import { type Clock, systemClock, type Timer } from "@odradek/base";
import type { OperationEvent, OperationProgress } from "@odradek/operations/operation";
import { sizeText } from "@odradek/operations/texts";
import { timeText } from "../progress.ts";
import type { TerminalOutput } from "../terminal.ts";

export interface OperationDisplayOptions {
  /** Standard output is reserved for the JSON document. */
  readonly isJson: boolean;
  readonly clock?: Clock;
}

interface Sample {
  readonly atMs: number;
  readonly done: number;
}

/** The rate is the average over this time, since operations advance in bursts. */
const WINDOW_MS = 60_000;
const LOG_EVERY_MS = 10_000;
const ACTIVITY_EVERY_MS = 1000;

export class OperationDisplay implements Disposable {
  readonly #terminal: TerminalOutput;
  readonly #isJson: boolean;
  readonly #clock: Clock;
  #unit: OperationProgress["unit"] | undefined;
  #samples: Sample[] = [];
  #loggedMs: number;
  #activityTimer: Timer | undefined;

  constructor(terminal: TerminalOutput, { isJson, clock = systemClock }: OperationDisplayOptions) {
    this.#terminal = terminal;
    this.#isJson = isJson;
    this.#clock = clock;
    this.#loggedMs = clock.monotonic();
  }

  readonly report = (event: OperationEvent): void => {
    const terminal = this.#terminal;
    if (event.type === "progress") return this.#show(event);
    this.clear();
    if (event.type === "warning") terminal.remark(`Warning: ${event.message}`, "warning");
    else if (this.#isJson) terminal.remark(event.message);
    else terminal.print(event.message);
  };

  /** Shows an activity and its duration after one second, until `clear` or an event. */
  readonly showActivity = (activity: string): void => {
    const startMs = this.#clock.monotonic();
    const schedule = (): void => {
      this.#activityTimer = this.#clock.schedule(ACTIVITY_EVERY_MS, () => {
        this.showProgress(`${activity}, ${timeText(this.#clock.monotonic() - startMs)}`);
        schedule();
      });
    };
    this.#activityTimer?.cancel();
    schedule();
  };

  clear(): void {
    this.#activityTimer?.cancel();
    if (this.#terminal.seesStatus) this.#terminal.status("");
  }

  [Symbol.dispose](): void {
    this.clear();
  }

  #show(progress: OperationProgress): void {
    this.#activityTimer?.cancel();
    const rate = this.#ratePerSecond(progress, this.#clock.monotonic());
    this.showProgress(progressText(progress, rate));
  }

  /** For progress that has no known total. */
  showProgress(line: string): void {
    const atMs = this.#clock.monotonic();
    if (this.#terminal.seesStatus) return this.#terminal.status(line);
    if (atMs - this.#loggedMs < LOG_EVERY_MS) return;
    this.#loggedMs = atMs;
    this.#terminal.notice(`Progress: ${line}`);
  }

  #ratePerSecond({ unit, done }: OperationProgress, atMs: number): number {
    if (unit !== this.#unit) this.#samples = [];
    this.#unit = unit;
    const samples = this.#samples;
    samples.push({ atMs, done });
    // The oldest sample precedes the window, so that steps longer than the window have a rate.
    while (atMs - (samples[1]?.atMs ?? atMs) > WINDOW_MS) samples.shift();
    const first = samples[0] as Sample;
    return atMs > first.atMs ? (1000 * (done - first.done)) / (atMs - first.atMs) : 0;
  }
}

function progressText({ unit, done, total }: OperationProgress, rate: number): string {
  const percent = total <= 0 ? 100 : Math.floor(100 * Math.min(1, done / total));
  const parts = [
    unit === "bytes" ? `${percent} % of ${sizeText(total)}` : `${done} of ${total} ${unit}`,
  ];
  if (rate > 0 && unit === "bytes") parts.push(`${sizeText(rate)}/s`);
  if (rate > 0 && done < total) parts.push(`${timeText((1000 * (total - done)) / rate)} left`);
  return parts.join(", ");
}

/** Runs a read that can take long in a large cluster, and shows it meanwhile. */
export async function withActivity<T>(
  terminal: TerminalOutput,
  activity: string,
  work: () => Promise<T>,
): Promise<T> {
  using display = new OperationDisplay(terminal, { isJson: false });
  display.showActivity(activity);
  return await work();
}
