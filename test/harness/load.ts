// Produces numbered records in the background, at a steady rate or as fast as they are accepted.

import { connect, type Delivery, Producer } from "@odradek/client";
import { pause, until } from "./wait.ts";

export interface LoadOptions {
  readonly topic: string;
  /** Records go to this many partitions in turn. Default: they are partitioned by key. */
  readonly partitions?: number;
  /** Default: as many as `IN_FLIGHT` allows. */
  readonly recordsPerSecond?: number;
  /** Begins each value. Loads that share a history need different names. */
  readonly name?: string;
  /** Values are padded with spaces to this size. Default: 1000. */
  readonly valueBytes?: number;
  readonly connection?: Parameters<typeof connect>[1];
  readonly producer?: ConstructorParameters<typeof Producer>[1];
  /** Records each write and its outcome, for the checker in `test/history/`. */
  readonly history?: { add(event: WriteEvent): void };
  /** Receives each outcome, with the wall time at which it was due, instead of `takeLatencies`. */
  readonly timeline?: {
    acknowledged(dueAt: number, partition: number, offset: number): void;
    failed(operation: string, error: Error): void;
  };
}

interface WriteEvent extends Partial<Pick<Delivery, "partition" | "offset">> {
  readonly type: "invoke" | "ok" | "info";
  readonly process: string;
  readonly op: "produce";
  readonly topic: string;
  readonly value: string;
}

const IN_FLIGHT = 200;
/** Enough that every partition gets several keys. */
const KEYS = 60;

export class NumberedLoad {
  acknowledged = 0;
  failed = 0;
  readonly #options: LoadOptions;
  readonly #running: Promise<void>;
  #latencies: number[] = [];
  #sent = 0;
  #error: unknown;
  #isStopping = false;

  constructor(addresses: string, options: LoadOptions) {
    this.#options = options;
    this.#running = this.#run(addresses);
    this.#running.catch((error: unknown) => (this.#error ??= error));
  }

  /** For each record since the last call: the ms from when it was due until its response. */
  takeLatencies(): number[] {
    return this.#latencies.splice(0);
  }

  /** Throws the error of the first write that has failed. */
  check(): void {
    if (this.#error !== undefined) throw this.#error;
  }

  /** Waits until `count` records are acknowledged. Rejects if a write fails. */
  async reaches(count: number): Promise<void> {
    const isReached = (): boolean => this.acknowledged >= count || this.#error !== undefined;
    await until(() => `${this.acknowledged} of ${count} records are acknowledged`, isReached);
    this.check();
  }

  /** Resolves when every record is acknowledged or has failed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
  }

  async #run(addresses: string): Promise<void> {
    const { connection, recordsPerSecond } = this.#options;
    await using cluster = connect(addresses, connection);
    await using producer = new Producer(cluster, this.#options.producer);
    if (recordsPerSecond !== undefined) await this.#pace(producer, 1000 / recordsPerSecond);
    else await Promise.all(Array.from({ length: IN_FLIGHT }, () => this.#flood(producer)));
    await producer.flush();
  }

  async #pace(producer: Producer, intervalMs: number): Promise<void> {
    for (let dueMs = performance.now(); !this.#isStopping;) {
      for (const now = performance.now(); dueMs <= now; dueMs += intervalMs) {
        void this.#send(producer, dueMs);
      }
      await pause(dueMs - performance.now());
    }
  }

  async #flood(producer: Producer): Promise<void> {
    while (!this.#isStopping && this.failed === 0) await this.#send(producer, performance.now());
  }

  async #send(producer: Producer, dueMs: number): Promise<void> {
    const { topic, partitions, history, timeline } = this.#options;
    const { name = "load", valueBytes = 1000 } = this.#options;
    const number = this.#sent++;
    const write = { process: name, op: "produce", topic, value: `${name}-${number}` } as const;
    const target = partitions ? { partition: number % partitions } : { key: `${number % KEYS}` };
    history?.add({ ...write, type: "invoke" });
    try {
      const value = write.value.padEnd(valueBytes);
      const { partition, offset } = await producer.send({ topic, ...target, value });
      const latencyMs = performance.now() - dueMs;
      this.acknowledged++;
      if (timeline === undefined) this.#latencies.push(latencyMs);
      else timeline.acknowledged(Date.now() - Math.round(latencyMs), partition, offset);
      history?.add({ ...write, type: "ok", partition, offset });
    } catch (error) {
      this.failed++;
      this.#error ??= error;
      timeline?.failed("send", error as Error);
      history?.add({ ...write, type: "info" });
    }
  }
}
