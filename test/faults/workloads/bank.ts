// Transfers between accounts, each a transaction of two records. Whenever a read_committed auditor
// has read both legs of every transfer, the sum of all accounts must be 0.

import { type NewTopic, type Producer, TransactionError, topic } from "@odradek/client";
import { pause, untilClear } from "../../harness/wait.ts";
import { READ_COMMITTED } from "../../history/events.ts";
import { TransactionRecord } from "../../history/transaction_record.ts";
import { advance, readBack, unpadded } from "./read_back.ts";
import type { ActiveWorkload, Checkpoint, Load, Workload } from "./workload.ts";

const TELLERS = 4;
const ACCOUNTS = 24;
const AMOUNT_MAX = 1000;
const TRANSFER_MS = 20;
const BACKOFF_MS = 200;
const TRANSACTION_MS_MAX = 10_000;
/** Committed records must be readable this soon after the last fault. */
const DRAIN_MS_MAX = 60_000;
/** Begins the last record of each partition. */
const END = "end";

export function bank(created: NewTopic): Workload {
  return { name: created.name, topics: [created], start: (load) => new Bank(load, created) };
}

class Bank implements ActiveWorkload {
  readonly finished: Promise<void>;
  readonly #load: Load;
  readonly #topic: string;
  /** By partition: the offset after the last committed record. */
  readonly #ends = new Map<number, number>();
  /** The partitions whose last record the auditor has not read. */
  readonly #unfinished: Set<number>;
  /** By transfer with one leg read: when that was read. */
  readonly #halfSeen = new Map<string, number>();
  readonly #wrongSums: string[] = [];
  #sum = 0;
  #attempts = 0;
  #audited = 0;
  #halfSeenMsMax = 0;

  constructor(load: Load, { name, partitions = 1 }: NewTopic) {
    this.#load = load;
    this.#topic = name;
    this.#unfinished = new Set(Array(partitions).keys());
    this.finished = this.#run();
  }

  progress(): number {
    return this.#audited;
  }

  checkpoint(): Checkpoint {
    const read = { history: this.#load.run.history, topic: this.#topic, ends: new Map(this.#ends) };
    return (cluster, reader) => readBack(cluster, { ...read, reader });
  }

  async #run(): Promise<void> {
    const { run } = this.#load;
    const auditing = new AbortController();
    const tellers = Array.from({ length: TELLERS }, (_, i) => this.#serve(`teller-${i + 1}`));
    const writing = Promise.all(tellers).then(() => this.#drain());
    await Promise.all([this.#audit(auditing.signal), writing.finally(() => auditing.abort())]);
    run.verdicts.none("the sum of all accounts stays 0", this.#wrongSums);
    run.verdicts.none("no transfer lacks a leg", [...this.#halfSeen.keys()]);
    run.log(
      `${this.#audited} transfers were read; one was half seen for ${this.#halfSeenMsMax} ms`,
    );
  }

  async #serve(teller: string): Promise<void> {
    const { signal } = this.#load;
    await using cluster = this.#load.connect();
    while (!signal.aborted) {
      const settings = { transactionalId: teller, transactionTimeoutMs: TRANSACTION_MS_MAX };
      await using producer = cluster.producer(settings);
      while (!signal.aborted && (await this.#transfer(producer, teller))) await pause(TRANSFER_MS);
    }
  }

  /** Returns whether the producer can continue. */
  async #transfer(producer: Producer, process: string): Promise<boolean> {
    const { history, timeline } = this.#load.run;
    const number = ++this.#attempts;
    const transaction = `transfer-${number}`;
    const amount = 1 + ((number * 7919) % AMOUNT_MAX);
    const from = number % ACCOUNTS;
    const to = (from + 1 + (number % (ACCOUNTS - 1))) % ACCOUNTS;
    const record = new TransactionRecord(history, { process, transaction });
    const startedAt = Date.now();
    try {
      const deliveries = await producer.transaction(async (open) => {
        const book = async (account: number, change: number) => {
          const leg = { topic: this.#topic, value: `${transaction} ${account} ${change}` };
          const event = { ...leg, process, op: "produce", transaction } as const;
          history.add({ ...event, type: "invoke" });
          const { partition, offset } = await open.send({ ...leg, key: `${account}` });
          history.add({ ...event, type: "ok", partition, offset });
          return { partition, offset };
        };
        const legs = await Promise.all([book(from, -amount), book(to, amount)]);
        record.ends("commit");
        return legs;
      });
      record.ended();
      for (const { partition, offset } of deliveries) advance(this.#ends, partition, offset + 1);
      timeline.acknowledged(startedAt);
      return true;
    } catch (error) {
      record.ended(error);
      timeline.failed("transaction", error as Error);
      await pause(BACKOFF_MS);
      return !(error instanceof TransactionError) || error.kind === "aborted";
    }
  }

  /** A hanging transaction hides the record that is written after it. */
  async #drain(): Promise<void> {
    await using cluster = this.#load.connect();
    await using producer = cluster.producer();
    for (const partition of [...this.#unfinished]) {
      await producer.send({ topic: this.#topic, partition, value: `${END} ${partition}` });
    }
    const hanging = (): string | undefined =>
      this.#unfinished.size > 0 ? `transactions hang in [${[...this.#unfinished]}]` : undefined;
    await untilClear(`the end of ${this.#topic}`, hanging, DRAIN_MS_MAX);
  }

  async #audit(signal: AbortSignal): Promise<void> {
    await using cluster = this.#load.connect();
    const begun = new Set<number>();
    const options = { isolationLevel: READ_COMMITTED, signal } as const;
    const event = { type: "ok", op: "fetch", process: "auditor", topic: this.#topic } as const;
    for await (const batch of cluster.read(topic(this.#topic), options)) {
      const { partition } = batch;
      const records = Array.from(batch, (one) => [one.offset, unpadded(one)] as const);
      const from = begun.has(partition) ? undefined : 0;
      begun.add(partition);
      this.#load.run.history.add({ ...event, partition, records, from, isolation: READ_COMMITTED });
      for (const [, value] of records) {
        if (value.startsWith(END)) this.#unfinished.delete(partition);
        else this.#count(value);
      }
    }
  }

  #count(value: string): void {
    const [transfer = "", , amount = ""] = value.split(" ");
    this.#sum += Number(amount);
    const since = this.#halfSeen.get(transfer);
    if (since === undefined) return void this.#halfSeen.set(transfer, Date.now());
    this.#halfSeen.delete(transfer);
    this.#audited++;
    this.#halfSeenMsMax = Math.max(this.#halfSeenMsMax, Date.now() - since);
    if (this.#halfSeen.size > 0 || this.#sum === 0) return;
    this.#wrongSums.push(`it is ${this.#sum} after ${transfer}`);
  }
}
