// Producers that write bursts of records until the faults end, with or without transactions.

import { type Random, reason } from "@odradek/base";
import type { Producer, Transaction } from "@odradek/client";
import { Abort, TransactionRecord } from "../../history/transaction_record.ts";
import { between, oneOf } from "../workload/chances.ts";
import { clusterOf } from "./clients.ts";
import type { Model } from "./model.ts";
import { TIMEOUT_MS, TOPIC, TRANSIENT_TOPIC } from "./plan.ts";

/** Members fail to process one record in so many, however often it is delivered. */
const POISON_ONE_IN = 40;
const POISON = "!";

export function isPoison(value: string): boolean {
  return value.endsWith(POISON);
}

export async function runProducers(model: Model): Promise<void> {
  const kinds = model.plan.hasTransactions ? ["plain", "transactional"] : ["plain"];
  const restart = async (kind: string): Promise<void> => {
    for (let run = 1; model.hasFaults; run++) {
      await new ProducerRun(model, `${kind}.${run}`).run(kind === "plain" ? undefined : kind);
    }
  };
  await Promise.all(kinds.map(restart));
}

/** One producer, from its creation to its first failure. */
class ProducerRun {
  readonly #model: Model;
  readonly #name: string;
  readonly #random: Random;
  #sent = 0;

  constructor(model: Model, name: string) {
    this.#model = model;
    this.#name = name;
    this.#random = model.world.chance();
  }

  async run(transactionalId: string | undefined): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    const kafka = clusterOf(model, this.#name);
    const producer = kafka.producer({
      ...(transactionalId === undefined ? {} : { transactionalId, transactionTimeoutMs: 8000 }),
      batchBytesMax: oneOf(random, [150, 400, 4000]),
      deliveryTimeoutMs: 2 * TIMEOUT_MS,
      topicTimeoutMs: TIMEOUT_MS,
    });
    try {
      while (model.hasFaults) {
        await model.sleep(between(random, 0, 2500));
        if (transactionalId !== undefined) await this.#transaction(producer);
        else await Promise.all([this.#burst(producer), this.#sendTransient(producer)]);
      }
    } catch (error) {
      model.world.transcript.note(this.#name, "failed", reason(error));
    }
    await kafka.close();
  }

  async #transaction(producer: Producer): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    const transaction = `${this.#name}#${this.#sent}`;
    const record = new TransactionRecord(model.history, { process: this.#name, transaction });
    try {
      await producer.transaction(async (open) => {
        for (let bursts = between(random, 1, 2); bursts > 0; bursts--) {
          await this.#burst(open, transaction);
          await model.sleep(between(random, 0, 1500));
        }
        const result = oneOf(random, ["commit", "abort"] as const);
        record.ends(result);
        if (result === "abort") throw new Abort();
      });
      record.ended();
    } catch (error) {
      if (record.ended(error) === "aborted") model.note(this.#name, "transactions aborted");
      if (!(error instanceof Abort)) throw error;
    }
  }

  /** The largest bursts exceed the window of a share partition. */
  async #burst(sender: Producer | Transaction, transaction?: string): Promise<void> {
    const random = this.#random;
    const partition = random.below(this.#model.nodes.partitionCount(TOPIC));
    const length = between(random, 1, random.below(20) === 0 ? 130 : 12);
    const sends = Array.from({ length }, () => this.#send(sender, partition, transaction));
    await Promise.allSettled(sends);
    await Promise.all(sends);
  }

  async #send(
    sender: Producer | Transaction,
    partition: number,
    transaction: string | undefined,
  ): Promise<void> {
    const { plan, history } = this.#model;
    const random = this.#random;
    const hasKey = plan.cleanup === "compaction" || random.below(5) > 0;
    const key = hasKey ? `k${random.below(plan.keys)}` : undefined;
    const value = `${this.#name}/${this.#sent++}${random.below(POISON_ONE_IN) ? "" : POISON}`;
    const record = { topic: TOPIC, partition, value };
    const event = { ...record, process: this.#name, op: "produce", key, transaction } as const;
    history.add({ ...event, type: "invoke" });
    const { offset } = await sender.send({ ...record, key: key ?? null });
    history.add({ ...event, type: offset < 0 ? "info" : "ok", offset });
  }

  async #sendTransient(producer: Producer): Promise<void> {
    if (this.#model.nodes.topic(TRANSIENT_TOPIC) === undefined) return;
    await Promise.allSettled([producer.send({ topic: TRANSIENT_TOPIC, value: "transient" })]);
  }
}
