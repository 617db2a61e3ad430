// Sends a producer's records in consecutive transactions of a fixed length.

import { setTimeout as sleep } from "node:timers/promises";
import type { Producer, ProducerRecord, Transaction } from "@odradek/client";

export class TimedTransactions {
  readonly #producer: Producer;
  readonly #lengthMs: number;
  readonly #onError: (error: unknown) => void;
  /** The transaction that takes new records. It is pending while the previous one commits. */
  #current: Promise<Transaction> | undefined;

  /** `onError` reports a failed transaction, whose records may already be acknowledged. */
  constructor(producer: Producer, lengthMs: number, onError: (error: unknown) => void) {
    this.#producer = producer;
    this.#lengthMs = lengthMs;
    this.#onError = onError;
  }

  /** Resolves when the record is acknowledged, which is before the commit. */
  async send(record: ProducerRecord): Promise<void> {
    this.#current ??= this.#begin();
    await (await this.#current).send(record);
  }

  #begin(): Promise<Transaction> {
    const begun = Promise.withResolvers<Transaction>();
    const committed = this.#producer.transaction(async (scope) => {
      begun.resolve(scope);
      await sleep(this.#lengthMs);
      this.#current = undefined;
    });
    committed.catch((error: unknown) => {
      this.#onError(error);
      begun.reject(error);
    });
    return begun.promise;
  }
}
