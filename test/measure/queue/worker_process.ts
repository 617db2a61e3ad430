// Starts the worker of the queue's benchmarks, and exchanges messages with it.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { json, topic } from "@odradek/client";

export interface Mail {
  readonly to: string;
  readonly text: string;
  /** When the job should start, by `nowMs`; only where latency is measured. */
  readonly dueMs?: number;
}

export const QUEUE = "mailers";
export const MAILS = topic("mails", { value: json<Mail>() });
export const CONCURRENCY = 100;

/** About 100 bytes of JSON. */
export function mail(index: number): Mail {
  return { to: `customer-${index}@example.org`, text: "Your order has been shipped. ".repeat(2) };
}

/** Milliseconds on the monotonic clock that all processes of the machine share. */
export function nowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

export class WorkerProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(kind: "odradek" | "bullmq", port: number) {
    const execArgv = ["--conditions=odradek"];
    this.#child = fork(new URL("worker.ts", import.meta.url), [kind, `${port}`], { execArgv });
    this.#closed = once(this.#child, "close");
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  /** Lets `count` more handlers finish. Resolves with how late those with a `dueMs` started. */
  async run(count: number): Promise<number[]> {
    this.#child.send(count);
    const exited = this.#closed.then(() => Promise.reject(new Error("The worker has exited")));
    const [latencies] = await Promise.race([once(this.#child, "message"), exited]);
    return latencies as number[];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill();
    await this.#closed;
  }
}
