// Writes overlapping transactions of large records, aborts some, and remembers the committed ones.

import { randomBytes } from "node:crypto";
import { type Cluster, type Producer, TransactionError } from "@odradek/client";
import { pause } from "../../harness/wait.ts";

export const TOPIC = "tiered";
export const PARTITIONS = 3;
export const VALUE_BYTES = 120_000;
const TRANSACTION_RECORDS = 8 * PARTITIONS;
const ABORT_EVERY = 5;
const PLANNED_ABORT = new Error("Planned abort");
const DISTINCT_VALUES = 1_000_000;
const POOL = randomBytes(DISTINCT_VALUES + VALUE_BYTES);

/** A record's key is its number, which determines its value. */
export function valueFor(key: number): Buffer {
  return POOL.subarray(key % DISTINCT_VALUES).subarray(0, VALUE_BYTES);
}

export class TransactionWriter {
  /** `PARTITION OFFSET KEY SIZE` of each committed record. */
  readonly committed = new Set<string>();
  abortedTransactions = 0;
  readonly #producers: readonly Producer[];
  #transactions = 0;

  constructor(cluster: Cluster) {
    this.#producers = ["a", "b"].map((transactionalId) => cluster.producer({ transactionalId }));
  }

  /** Includes the transactions in progress. */
  get bytes(): number {
    return this.#transactions * TRANSACTION_RECORDS * VALUE_BYTES;
  }

  /** Writes at least this many more bytes, spread over `durationMs`. */
  async write(bytes: number, durationMs = 0): Promise<void> {
    const [startBytes, startMs] = [this.bytes, performance.now()];
    const share = (): number => Math.min(1, (this.bytes - startBytes) / bytes);
    const loop = async (producer: Producer): Promise<void> => {
      while (share() < 1) {
        await this.#transact(producer, this.#transactions++);
        await pause(startMs + share() * durationMs - performance.now());
      }
    };
    await Promise.all(this.#producers.map(loop));
  }

  async #transact(producer: Producer, number: number): Promise<void> {
    const records = Array.from({ length: TRANSACTION_RECORDS }, (_, i) => {
      const key = number * TRANSACTION_RECORDS + i;
      return { topic: TOPIC, partition: i % PARTITIONS, key: `${key}`, value: valueFor(key) };
    });
    try {
      const deliveries = await producer.transaction(async ({ sendAll }) => {
        const written = await sendAll(records);
        if (number % ABORT_EVERY === 1) throw PLANNED_ABORT;
        return written;
      });
      for (const [i, { partition, offset }] of deliveries.entries()) {
        this.committed.add(`${partition} ${offset} ${records[i]?.key} ${VALUE_BYTES}`);
      }
    } catch (error) {
      const isAborted = error instanceof TransactionError && error.kind === "aborted";
      if (error !== PLANNED_ABORT && !isAborted) throw error;
      this.abortedTransactions++;
    }
  }
}
