// Counts the money of all accounts as a reader of committed transactions sees it. Each transfer has
// two legs in two partitions, so that it may be seen in part for a moment, but not for long.

import { Consumer, Producer } from "@odradek/client";
import { pause } from "../harness/wait.ts";
import type { AccountsOptions } from "./accounts.ts";
import { patiently } from "./connection.ts";

const LEGS = 2;
const END = "end";
/** What is committed must be readable soon after the last fault has healed. */
const LAST_MS_MAX = 60_000;
const LOOK_MS = 100;
const PROBLEMS_MAX = 5;

interface HalfSeen {
  legs: number;
  readonly sinceMs: number;
}

export class Auditor {
  readonly #options: AccountsOptions;
  readonly #stopping = new AbortController();
  #reading: Promise<void> = Promise.resolve();
  /** Transfers of which only one leg was read so far. */
  readonly #halfSeen = new Map<string, HalfSeen>();
  readonly #problems: string[] = [];
  #total = 0;
  #transfers = 0;
  #longestHalfSeenMs = 0;
  #endsLeft: number;

  constructor(options: AccountsOptions) {
    this.#options = options;
    this.#endsLeft = options.partitions;
  }

  start(): void {
    this.#reading = this.#read();
    // Told by `finish`.
    this.#reading.catch(() => undefined);
  }

  get summary(): string {
    const longest = `${(this.#longestHalfSeenMs / 1000).toFixed(1)} s`;
    return (
      `${this.#transfers} transfers were read, the sum was ${this.#total}; one was seen in ` +
      `part for ${longest} at most`
    );
  }

  /** Reads all there is, after the last transaction. Returns what is wrong. */
  async finish(): Promise<string[]> {
    const { addresses, topic, partitions } = this.#options;
    await using cluster = patiently(addresses);
    await using producer = new Producer(cluster);
    for (let partition = 0; partition < partitions; partition++) {
      await producer.send({ topic, partition, value: END });
    }
    const deadline = Date.now() + LAST_MS_MAX;
    while (this.#endsLeft > 0 && Date.now() < deadline) {
      await Promise.race([this.#reading, pause(LOOK_MS)]);
    }
    this.#stopping.abort();
    await this.#reading;
    const late =
      this.#endsLeft === 0
        ? []
        : [`transactions hang: ${this.#endsLeft} partitions cannot be read to their ends`];
    const parts = [...this.#halfSeen.keys()].slice(0, PROBLEMS_MAX);
    return [...this.#problems, ...late, ...parts.map((one) => `a leg of ${one} is missing`)];
  }

  async #read(): Promise<void> {
    const { addresses, topic, history } = this.#options;
    await using cluster = patiently(addresses);
    const consumer = new Consumer(cluster, { isolationLevel: "read_committed" });
    const { signal } = this.#stopping;
    const begun = new Set<number>();
    const isolation = "read_committed";
    for await (const record of consumer.consume({ topic, offset: "earliest", signal })) {
      const { partition, offset } = record;
      const value = new TextDecoder().decode(record.value ?? undefined);
      if (value === END) this.#endsLeft--;
      else {
        const from = begun.has(partition) ? undefined : 0;
        begun.add(partition);
        const fetched = { topic, partition, records: [[offset, value] as const], from, isolation };
        history.add({ type: "ok", process: "auditor", op: "fetch", ...fetched });
        this.#count(value);
      }
    }
  }

  #count(value: string): void {
    const [transfer = "", , amount = ""] = value.split(" ");
    this.#total += Number(amount);
    const known = this.#halfSeen.get(transfer) ?? { legs: 0, sinceMs: Date.now() };
    known.legs++;
    if (known.legs < LEGS) this.#halfSeen.set(transfer, known);
    else {
      this.#halfSeen.delete(transfer);
      this.#transfers++;
      this.#longestHalfSeenMs = Math.max(this.#longestHalfSeenMs, Date.now() - known.sinceMs);
    }
    if (this.#halfSeen.size > 0 || this.#total === 0) return;
    if (this.#problems.length < PROBLEMS_MAX) {
      this.#problems.push(`the sum of all accounts is ${this.#total} after transfer ${transfer}`);
    }
  }
}
