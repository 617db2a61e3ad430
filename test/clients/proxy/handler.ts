// A member of a group that handles records by `run`, several at a time, in the order of their keys.

import { text, topic } from "@odradek/client";
import { patiently } from "./connection.ts";
import { pause } from "../../harness/wait.ts";
import { type Client, type ClientOptions, GROUPS, LETTERS } from "./workload.ts";

const CONCURRENCY = 8;
const COMMIT_MS = 500;
const WORK_MS_MAX = 5;

/** Keys with a handler at work, in any member of the group. */
const busy = new Set<string>();

export class Handler implements Client {
  readonly #options: ClientOptions;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#running = this.#run().catch((error) => options.failed("run", error));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { name, addresses, history, failed } = this.#options;
    await using cluster = patiently(addresses);
    await using consumer = cluster.consumer(GROUPS.run, { autoCommitMs: COMMIT_MS });
    const letters = topic(LETTERS.name, { value: text });
    const { signal } = this.#stopping;
    await consumer.run(
      letters,
      async ({ key, partition, offset, value }) => {
        const records = [[offset, (value ?? "").trimEnd()]] as const;
        const place = { topic: LETTERS.name, partition, from: offset };
        const read = { type: "ok", process: name, op: "fetch", group: GROUPS.run } as const;
        history.add({ ...read, ...place, records });
        if (busy.has(`${key}`)) failed("run", new Error(`two handlers work on key ${key}`));
        busy.add(`${key}`);
        await pause(Math.random() * WORK_MS_MAX);
        busy.delete(`${key}`);
      },
      { concurrency: CONCURRENCY, order: "key", signal },
    );
  }
}
