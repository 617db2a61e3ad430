// What the driver and its workers share: names, the fate of each record, and the history's files.

import { closeSync, openSync, writeSync } from "node:fs";
import { text, topic } from "@odradek/client";
import type { HistoryEvent } from "../history/events.ts";

export const GROUP = "workers";
export const JOBS = topic("jobs", { value: text });
export const DEAD_LETTERS = topic("dlq.jobs", { value: text });
export const PARTITIONS = 6;
export const DELIVERY_LIMIT = 10;
export const LOCK_MS = 15_000;

/** "slow" outlasts a renewal; "poison" fails until the delivery limit. */
export function kindOf(value: number): "slow" | "poison" | "invalid" | "flaky" | "plain" {
  if (value % 10_000 === 7) return "slow";
  if (value % 5000 === 11) return "poison";
  if (value % 1000 === 13) return "invalid";
  return value % 100 === 17 ? "flaky" : "plain";
}

/** Milliseconds on the monotonic clock that all processes of the machine share. */
export function now(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/** Writes in a microtask, so an event is in the file before any request that follows it. */
export class HistoryFile implements Disposable {
  readonly #descriptor: number;
  #lines = "";

  constructor(path: string) {
    this.#descriptor = openSync(path, "w");
  }

  add(event: HistoryEvent): void {
    if (this.#lines === "") queueMicrotask(() => this.#flush());
    this.#lines += `${JSON.stringify({ time: now(), ...event })}\n`;
  }

  [Symbol.dispose](): void {
    this.#flush();
    closeSync(this.#descriptor);
  }

  #flush(): void {
    if (this.#lines !== "") writeSync(this.#descriptor, this.#lines);
    this.#lines = "";
  }
}
