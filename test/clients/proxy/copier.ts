// Reads a topic, and writes each of its records into another one: the copies and the offsets of a
// batch are one transaction.

import { text, topic, TransactionError } from "@odradek/client";
import { patiently } from "./connection.ts";
import { type Client, type ClientOptions, COPIES, GROUPS, LETTERS } from "./workload.ts";

const letters = topic(LETTERS.name, { value: text });
const copies = topic(COPIES.name, { value: text });

export class Copier implements Client {
  readonly #options: ClientOptions;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;
  /** Transactions by what became of them. */
  readonly counts = { committed: 0, aborted: 0, restarts: 0 };

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#running = this.#run().catch((error) => options.failed("transactions", error));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    await using cluster = patiently(this.#options.addresses);
    while (!signal.aborted) {
      await using producer = cluster.producer({ transactionalId: this.#options.name });
      await using consumer = cluster.consumer(GROUPS.transactions, { autoCommitMs: false });
      try {
        for await (const batch of consumer.batches(letters, { signal })) {
          const isCopied = await producer
            .transaction(async (transaction) => {
              transaction.commit(consumer);
              const records = Array.from(batch, ({ key, value }) => ({ key, value }));
              await transaction.sendAll(copies, records);
              return true;
            })
            .catch((error: unknown) => {
              if (error instanceof TransactionError && error.kind === "aborted") return false;
              throw error;
            });
          this.counts[isCopied ? "committed" : "aborted"]++;
        }
      } catch (error) {
        // The next producer ends what this one has left open.
        if (!(error instanceof TransactionError)) throw error;
        this.counts.restarts++;
      }
    }
  }
}
