// Workers of a simulated cluster: each reads the inputs that its group gives it, and writes an
// output for each of them, together with how far it has read, in one transaction (KIP-447).

import { type Random, reason } from "@odradek/base";
import { type ConsumerRecord, GroupConsumer, type Producer } from "@odradek/client";
import { singleRecords } from "@odradek/client/testing/single_records";
import { Abort, TransactionRecord } from "../../../history/transaction_record.ts";
import { originText, valueText } from "../../truth/stored.ts";
import { between } from "../../workload/chances.ts";
import { type ClientSurroundings, clusterOf, rest } from "../surroundings.ts";
import { noteEnd, type TransactionalOptions, transactionalProducer } from "./transactional.ts";

/** The first topic that is made: little is written to it. */
export const INPUTS = "topic-1";
export const OUTPUTS = "outputs";
const WORKERS = "workers";

/** The name of an input, by its place. */
export function inputText(record: Pick<ConsumerRecord, "topic" | "partition" | "offset">): string {
  return `${record.topic}-${record.partition} ${record.offset}`;
}

export async function work(name: string, surroundings: ClientSurroundings): Promise<void> {
  const random = surroundings.world.chance();
  for (let number = 1; await rest(surroundings, between(random, 100, 8000)); number++) {
    const worker = new Worker(`${name}.${number}`, { surroundings, random, transactionalId: name });
    const life = new AbortController();
    const timer = surroundings.world.clock.schedule(between(random, 10_000, 120_000), () =>
      life.abort(),
    );
    await worker.run(AbortSignal.any([surroundings.stopping, life.signal]));
    timer.cancel();
  }
}

/** Works until the group has passed these offsets of the inputs. */
export async function workToEnds(
  name: string,
  surroundings: ClientSurroundings,
  ends: ReadonlyMap<number, number>,
): Promise<void> {
  const random = surroundings.world.chance();
  const over = new AbortController();
  const worker = new Worker(name, {
    surroundings,
    random,
    transactionalId: name,
    passed: (partition, offset) => {
      if (offset >= (ends.get(partition) ?? 0)) left.delete(partition);
      if (left.size === 0) over.abort();
    },
  });
  const left = new Set(ends.keys());
  while (!over.signal.aborted) await worker.run(over.signal);
}

interface WorkerOptions extends TransactionalOptions {
  /** Told of how far the group has come. */
  readonly passed?: (partition: number, offset: number) => void;
}

class Worker {
  readonly #name: string;
  readonly #surroundings: ClientSurroundings;
  readonly #random: Random;
  readonly #options: WorkerOptions;
  #sent = 0;

  constructor(name: string, options: WorkerOptions) {
    this.#name = name;
    this.#surroundings = options.surroundings;
    this.#random = options.random;
    this.#options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { world } = this.#surroundings;
    const random = this.#random;
    const cluster = clusterOf(world, this.#name, between(random, 2000, 6000));
    const producer = transactionalProducer(cluster, this.#options);
    const consumer = new GroupConsumer(cluster, {
      groupId: WORKERS,
      isolationLevel: "read_committed",
      sessionTimeoutMs: between(random, 6000, 12_000),
      heartbeatMs: between(random, 1000, 3000),
      maxWaitMs: between(random, 500, 5000),
      autoCommitMs: false,
    });
    try {
      for await (const input of singleRecords(consumer, INPUTS, signal)) {
        if (!(await this.#work(input, { producer, consumer }))) break;
      }
    } catch (error) {
      if (!signal.aborted) world.transcript.note(this.#name, "failed", reason(error));
    }
    world.transcript.note(this.#name, "ends");
    // Sometimes a process ends without a word.
    if (random.below(3) === 0) cluster.close();
    await consumer.close({ commit: false });
    await producer.close();
    cluster.close();
  }

  /** Returns whether it can go on. */
  async #work(
    input: ConsumerRecord,
    { producer, consumer }: { readonly producer: Producer; readonly consumer: GroupConsumer },
  ): Promise<boolean> {
    const { world, exactlyOnce, coverage, history } = this.#surroundings;
    const random = this.#random;
    const { topic, partition, offset } = input;
    const origin = { producer: this.#name, number: this.#sent++ };
    const output = originText(origin);
    const record = new TransactionRecord(history, { process: this.#name, transaction: output });
    const noted = { record, name: this.#name };
    exactlyOnce.sent(output, inputText(input));
    world.transcript.note(this.#name, "works", `${inputText(input)}  ${output}`);
    try {
      await producer.transaction(async (open) => {
        const value = valueText(origin, 20);
        const sending = open.send({ topic: OUTPUTS, partition: 0, value });
        open.commit(consumer, [{ topic, partition, offset: offset + 1 }]);
        if (random.below(4) === 0) await sending;
        record.ends("commit");
        if (random.below(8) === 0) throw new Abort();
      });
      noteEnd(this.#surroundings, noted);
      coverage.count("outputs");
      this.#options.passed?.(partition, offset + 1);
      return true;
    } catch (error) {
      return !noteEnd(this.#surroundings, noted, error);
    }
  }
}
