// Transactions one after the other, as newest producers write them (KIP-890): the leaders add
// partitions by themselves, and each end raises the producer's epoch. What they cost the broker,
// and how long they take. At a fixed rate a transaction counts from the moment at which it was due,
// so that a stall is seen by all that it delays.

import { setTimeout } from "node:timers/promises";
import { type Address, systemClock } from "@odradek/base";
import { Peer, tcpTransport } from "@odradek/network";
import { errorName } from "@odradek/protocol";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { Produce } from "@odradek/protocol/messages/produce";
import { buildBatch } from "@odradek/protocol/records/builder";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { cpuMs, ofAll } from "../../harness/costs.ts";
import { quantile } from "../../harness/statistics.ts";
import type { TransactionPlan } from "./plan.ts";
import type { Figures } from "./results.ts";
import type { Subject } from "./subjects.ts";
import type { Topics } from "./topics.ts";

const WARM_PART = 0.2;
const RECORD_BYTES = 100;
/** A batch of Java's producer has 16 KB, by default. */
const RECORDS_PER_BATCH = 150;
const IN_FLIGHT = 5;
const ACKS_ALL = -1;
const TIMEOUT_MS = 60_000;
/** Pause before a request is repeated that came too early. */
const RETRY_MS = 5;
/** A producer waits for its coordinator to load, and for its last transaction to be over. */
const RETRIABLE = new Set([
  "COORDINATOR_LOAD_IN_PROGRESS",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "CONCURRENT_TRANSACTIONS",
  "NOT_ENOUGH_REPLICAS",
]);

export async function measureTransactions(
  plan: TransactionPlan,
  { addresses: [address], pids }: Subject,
  topics: Topics,
): Promise<Figures> {
  const topic = await topics.create(plan.partitions);
  const producers = Array.from(
    { length: plan.producers },
    (_, i) =>
      new TransactionalProducer(`${topic.name}-${i}`, { topic: topic.name, plan, number: i }),
  );
  const transactions = Math.max(1, Math.ceil(plan.transactions / plan.producers));
  try {
    await Promise.all(producers.map((one) => one.open(address)));
    const warm = Math.ceil(transactions * WARM_PART);
    await Promise.all(producers.map((one) => one.run(warm)));
    const [cpuBefore, before] = [ofAll(pids, cpuMs), performance.now()];
    const done = (await Promise.all(producers.map((one) => one.run(transactions)))).flat();
    const [cpu, wall] = [ofAll(pids, cpuMs) - cpuBefore, performance.now() - before];
    const commits = Float64Array.from(done, ({ commitMs }) => commitMs).sort();
    const whole = Float64Array.from(done, ({ wholeMs }) => wholeMs).sort();
    return {
      "CPU µs/transaction": (cpu * 1000) / done.length,
      "transactions/s": done.length / (wall / 1000),
      "commit p50 ms": quantile(commits, 0.5),
      "commit p99 ms": quantile(commits, 0.99),
      "whole p50 ms": quantile(whole, 0.5),
      "whole p99 ms": quantile(whole, 0.99),
    };
  } finally {
    for (const producer of producers) producer.close();
    await topics.delete(topic);
  }
}

interface Durations {
  readonly commitMs: number;
  /** From the first record, or from when it was due, to the commit's answer. */
  readonly wholeMs: number;
}

interface ProducerOptions {
  readonly topic: string;
  readonly plan: TransactionPlan;
  /** Producers begin with different partitions. */
  readonly number: number;
}

class TransactionalProducer {
  readonly #transactionalId: string;
  readonly #options: ProducerOptions;
  readonly #records: readonly { readonly value: Uint8Array }[];
  /** By partition, of the present epoch. */
  readonly #sequences = new Map<number, number>();
  #peer: Peer | undefined;
  #producerId = -1n;
  #epoch = -1;

  constructor(transactionalId: string, options: ProducerOptions) {
    this.#transactionalId = transactionalId;
    this.#options = options;
    const value = new Uint8Array(RECORD_BYTES).fill(97);
    const length = Math.min(RECORDS_PER_BATCH, options.plan.records);
    this.#records = Array.from({ length }, () => ({ value }));
  }

  /** Connects to a single broker, which is also the coordinator. */
  async open(address: Address): Promise<void> {
    const socket = await tcpTransport().connect(address);
    this.#peer = new Peer(socket, { clock: systemClock, clientId: "bench" });
    const transactionalId = this.#transactionalId;
    const question = { keyType: 1, coordinatorKeys: [transactionalId] };
    await this.#ask(
      FindCoordinator,
      { version: 6, body: question },
      ({ coordinators }) => coordinators?.[0]?.errorCode ?? 0,
    );
    const wish = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
    const request = { version: 5, body: wish };
    this.#follow(await this.#ask(InitProducerId, request, ({ errorCode }) => errorCode));
  }

  close(): void {
    this.#peer?.close();
  }

  async run(transactions: number): Promise<Durations[]> {
    const { plan, number } = this.#options;
    const intervalMs = plan.perSecond ? (1000 * plan.producers) / plan.perSecond : 0;
    // Producers take turns within an interval.
    const startMs = performance.now() + (intervalMs * number) / plan.producers;
    const done: Durations[] = [];
    for (let i = 0; i < transactions; i++) {
      const dueMs = startMs + i * intervalMs;
      const waitMs = dueMs - performance.now();
      if (intervalMs > 0 && waitMs > 0) await setTimeout(waitMs);
      // A timer may also be early.
      const beganMs = intervalMs > 0 ? Math.min(dueMs, performance.now()) : performance.now();
      await this.#send();
      const sentMs = performance.now();
      await this.#commit();
      const endMs = performance.now();
      done.push({ commitMs: endMs - sentMs, wholeMs: endMs - beganMs });
    }
    return done;
  }

  async #send(): Promise<void> {
    const {
      plan: { records, partitions },
      number,
    } = this.#options;
    const batches = Math.ceil(records / this.#records.length);
    let next = 0;
    // The first batch of each partition begins the transaction there: others wait for it.
    const first = Math.min(batches, partitions);
    await Promise.all(Array.from({ length: first }, () => this.#produce(number + next++)));
    const sendRest = async (): Promise<void> => {
      while (next < batches) await this.#produce(number + next++);
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, sendRest));
  }

  async #produce(turn: number): Promise<void> {
    const {
      topic: name,
      plan: { partitions },
    } = this.#options;
    const index = turn % partitions;
    const baseSequence = this.#sequences.get(index) ?? 0;
    this.#sequences.set(index, baseSequence + this.#records.length);
    const batch = buildBatch(this.#records, {
      timestamp: Date.now(),
      producerId: Number(this.#producerId),
      producerEpoch: this.#epoch,
      baseSequence,
      isTransactional: true,
    });
    const body = {
      transactionalId: this.#transactionalId,
      acks: ACKS_ALL,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ name, partitionData: [{ index, records: batch }] }],
    };
    await this.#ask(
      Produce,
      { version: 12, body },
      ({ responses }) => responses[0]?.partitionResponses[0]?.errorCode ?? -1,
    );
  }

  async #commit(): Promise<void> {
    const body = {
      transactionalId: this.#transactionalId,
      producerId: this.#producerId,
      producerEpoch: this.#epoch,
      committed: true,
    };
    const ended = await this.#ask(EndTxn, { version: 5, body }, ({ errorCode }) => errorCode);
    this.#follow(ended);
  }

  #follow(given: { readonly producerId: bigint; readonly producerEpoch: number }): void {
    this.#producerId = given.producerId;
    this.#epoch = given.producerEpoch;
    this.#sequences.clear();
  }

  /** Asks until the answer is no error that passes. */
  async #ask<A extends AnyApi>(
    api: A,
    request: { readonly version: number; readonly body: RequestDraft<A> },
    errorOf: (answer: Response<A>) => number,
  ): Promise<Response<A>> {
    const { name } = api;
    for (;;) {
      const answer = await this.#peer?.ask(api, request, { timeoutMs: TIMEOUT_MS });
      if (answer === undefined) throw new Error("The producer has no connection");
      const error = errorName(errorOf(answer));
      if (error === "NONE") return answer;
      if (!RETRIABLE.has(error)) throw new Error(`${name} is refused: ${error}`);
      await setTimeout(RETRY_MS);
    }
  }
}
