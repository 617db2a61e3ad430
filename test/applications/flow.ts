// Sends consecutive numbers through an application, and compares its output with them.

import { text, topic } from "@odradek/client";
import { pause } from "../harness/wait.ts";
import type { Application, Pipeline } from "./application.ts";
import type { Trial } from "./trial.ts";

/** A batch has each of the keys, and so reaches every partition. */
export const KEYS = 10;
const BATCH_INTERVAL_MS = 1000;

export class Flow {
  readonly pipeline: Pipeline;
  /** The number of acknowledged input records. */
  count = 0;
  readonly #trial: Trial;
  readonly #send: NonNullable<Pipeline["send"]>;
  readonly #output: NonNullable<Pipeline["output"]>;

  constructor(trial: Trial, pipeline: Pipeline) {
    this.pipeline = pipeline;
    this.#trial = trial;
    const producer = trial.kafka.producer();
    const input = topic(`${trial.name}.in`, { value: text });
    const recordOf = (number: number) => ({ key: `k${number % KEYS}`, value: `${number}` });
    this.#send = pipeline.send ?? ((numbers) => producer.sendAll(input, numbers.map(recordOf)));
    this.#output = pipeline.output ?? {
      topic: `${trial.name}.out`,
      numberOf: (value) => Number.parseInt(value ?? "", 10),
    };
  }

  /** Keeps sending until `event` settles. */
  async sendDuring(event: Promise<unknown>): Promise<void> {
    const settled = Promise.allSettled([event]);
    do await this.#sendBatch();
    while (!(await Promise.race([settled, pause(BATCH_INTERVAL_MS)])));
    await event;
  }

  /** Sends another batch, and waits until all numbers are in the output. */
  async catchUp(): Promise<void> {
    await this.#sendBatch();
    const { kafka } = this.#trial;
    const name = this.#output.topic;
    await this.#trial.until(`the topic ${name}`, async () =>
      (await kafka.admin.listTopics()).some((one) => one.name === name),
    );
    const missing = new Set(Array(this.count).keys());
    const done = new AbortController();
    const follow = async (): Promise<void> => {
      const options = { isolationLevel: "read_committed", signal: done.signal } as const;
      for await (const batch of kafka.read(topic(name, { value: text }), options)) {
        for (const { value } of batch) missing.delete(this.#output.numberOf(value) ?? -1);
      }
    };
    const arrival = this.#trial.until(
      () => `${missing.size} of ${this.count} numbers, such as ${[...missing].slice(0, 10)}`,
      () => missing.size === 0 || done.signal.aborted,
    );
    await Promise.race([follow(), arrival]).finally(() => done.abort());
  }

  async received(): Promise<number[]> {
    const records = await this.#trial.read(this.#output.topic);
    return records.flatMap(({ value }) => this.#output.numberOf(value) ?? []);
  }

  async #sendBatch(): Promise<void> {
    await this.#send(Array.from({ length: KEYS }, (_, i) => this.count + i));
    this.count += KEYS;
  }
}

export function deliveryProblems(
  received: readonly number[],
  count: number,
  delivery: Application["delivery"],
): string[] {
  const missing = new Set(Array(count).keys());
  const problems: string[] = [];
  for (const number of received) {
    if (missing.delete(number)) continue;
    if (!(number >= 0 && number < count)) problems.push(`${number} was never sent`);
    else if (delivery === "exactly once") problems.push(`${number} is duplicated`);
  }
  return [...problems, ...Array.from(missing, (number) => `${number} is lost`)];
}
