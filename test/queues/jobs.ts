// Sends numbered jobs, a third of them with a delay, and waits until they have finished.

import { BrokerRefused, type Cluster } from "@odradek/client";
import { pause, until } from "../harness/wait.ts";
import { type AttemptEvent, type JobHistory, type SentJob, unfinished } from "./judge.ts";
import { JOBS, readLetters } from "./workload.ts";

export const PROGRESS_MS_MAX = 120_000;
const PARTITIONS = 6;
const REPLICAS = 3;
const RECORDS_PER_WRITE = 600;
const DELAY_MS_MAX = 6000;
const POLL_MS = 500;

export class Jobs {
  readonly #kafka: Cluster;
  readonly #sent: SentJob[] = [];

  constructor(kafka: Cluster) {
    this.#kafka = kafka;
  }

  get written(): number {
    return this.#sent.length;
  }

  async createTopic(): Promise<void> {
    const topic = { name: JOBS.name, partitions: PARTITIONS, replicationFactor: REPLICAS };
    const outcome = (await this.#kafka.admin.createTopics([topic])).get(topic);
    // A request that timed out on a slow machine has been retried.
    if (outcome instanceof BrokerRefused && outcome.error !== "TOPIC_ALREADY_EXISTS") throw outcome;
  }

  /** Sends jobs until there are `end` in total. */
  async produce(end: number): Promise<void> {
    const settings = { deliveryTimeoutMs: 2 * PROGRESS_MS_MAX, batchBytesMax: 4096 };
    await using producer = this.#kafka.producer(settings);
    for (let first = this.written; first < end; first = this.written) {
      const jobs = Array.from({ length: Math.min(RECORDS_PER_WRITE, end - first) }, (_, i) => {
        const id = first + i;
        return { id, dueMs: id % 3 === 0 ? Date.now() + ((id * 37) % DELAY_MS_MAX) : 0 };
      });
      const records = jobs.map(({ id, dueMs }) => ({
        value: `${id}`,
        partition: id % PARTITIONS,
        deliverAt: new Date(dueMs),
      }));
      await producer.sendAll(JOBS, records);
      this.#sent.push(...jobs);
    }
  }

  /** Resolves when all jobs have finished, or the rest has made no progress for two minutes. */
  async finish(events: readonly AttemptEvent[], hasCrashes: boolean): Promise<JobHistory> {
    await until("a job has started", () => events.length > 0);
    let [leftCount, progressMs] = [Number.POSITIVE_INFINITY, performance.now()];
    for (; ; await pause(POLL_MS)) {
      const letters = await readLetters(this.#kafka);
      const history = { sent: this.#sent, events, letters, hasCrashes };
      const { length } = unfinished(history);
      if (length < leftCount) [leftCount, progressMs] = [length, performance.now()];
      if (length === 0 || performance.now() - progressMs > PROGRESS_MS_MAX) return history;
    }
  }
}
