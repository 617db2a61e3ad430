// Money that is moved between accounts, each transfer in one transaction: what readers of committed
// transactions count together never changes, whatever breaks meanwhile.

import { Producer, TransactionError } from "@odradek/client";
import { pause } from "../harness/wait.ts";
import type { HistoryRecorder } from "../history/recorder.ts";
import { TransactionRecord } from "../history/transaction_record.ts";
import { patiently } from "./connection.ts";
import type { Timeline } from "./timeline.ts";

export interface AccountsOptions {
  readonly addresses: string;
  readonly topic: string;
  readonly partitions: number;
  readonly history: HistoryRecorder;
  readonly timeline: Timeline;
}

const ACCOUNTS = 24;
const AMOUNT_MAX = 1000;
const TRANSFER_MS = 20;
const RETRY_MS = 200;
const TRANSACTION_MS_MAX = 10_000;

/** Moves money from one account to another, transfer after transfer. */
export class Mover {
  readonly #name: string;
  readonly #options: AccountsOptions;
  #isStopping = false;
  #running: Promise<void> = Promise.resolve();
  #transfers = 0;

  constructor(name: string, options: AccountsOptions) {
    this.#name = name;
    this.#options = options;
  }

  start(): void {
    this.#running = this.#run();
    // Told by the caller that stops it.
    this.#running.catch(() => undefined);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    await using cluster = patiently(this.#options.addresses);
    while (!this.#isStopping) {
      await using producer = new Producer(cluster, {
        transactionalId: this.#name,
        transactionTimeoutMs: TRANSACTION_MS_MAX,
      });
      while (!this.#isStopping && (await this.#move(producer))) await pause(TRANSFER_MS);
    }
  }

  /** Returns whether the producer can go on. */
  async #move(producer: Producer): Promise<boolean> {
    const { topic, history, timeline } = this.#options;
    const transaction = `${this.#name}-${this.#transfers++}`;
    const amount = 1 + ((this.#transfers * 7919) % AMOUNT_MAX);
    const from = this.#transfers % ACCOUNTS;
    const to = (from + 1 + (this.#transfers % (ACCOUNTS - 1))) % ACCOUNTS;
    const record = new TransactionRecord(history, { process: this.#name, transaction });
    const began = Date.now();
    try {
      await producer.transaction(async (open) => {
        const legs = [
          { account: from, amount: -amount },
          { account: to, amount },
        ];
        await Promise.all(
          legs.map(async (leg) => {
            const value = `${transaction} ${leg.account} ${leg.amount}`;
            const operation = { process: this.#name, op: "produce", topic, value, transaction };
            const event = { ...operation, op: "produce" } as const;
            history.add({ ...event, type: "invoke" });
            const { partition, offset } = await open.send({ topic, key: `${leg.account}`, value });
            history.add({ ...event, type: "ok", partition, offset });
          }),
        );
        record.ends("commit");
      });
      record.ended();
      timeline.acknowledged(began, 0);
      return true;
    } catch (error) {
      record.ended(error);
      timeline.failed("transaction", error as Error);
      await pause(RETRY_MS);
      return !(error instanceof TransactionError) || error.kind === "aborted";
    }
  }
}
