// Writes a record to every partition of some topics, a few times a second.

import { type Admin, type Cluster, unwrap } from "@odradek/client";
import { NumberedLoad } from "../../harness/load.ts";

const RECORDS_PER_SECOND = 5;
/** Outlasts a restart of the broker. */
const DELIVERY_TIMEOUT_MS = 600_000;

export class Feed implements AsyncDisposable {
  /** The end offset of each `TOPIC:NUMBER`. */
  readonly ends: Map<string, number> = new Map();
  readonly #admin: Admin;
  readonly #bootstrap: string;
  readonly #topics = new Map<string, { partitions: number; load?: NumberedLoad | undefined }>();
  #isPaused = true;
  #failure: unknown;

  constructor(cluster: Cluster, bootstrap: string) {
    this.#admin = cluster.admin;
    this.#bootstrap = bootstrap;
  }

  async addTopic(name: string, partitions: number): Promise<void> {
    await createTopic(this.#admin, name, partitions);
    for (let i = 0; i < partitions; i++) this.ends.set(`${name}:${i}`, 0);
    this.#topics.set(name, { partitions });
    if (!this.#isPaused) this.resume();
  }

  resume(): void {
    this.#isPaused = false;
    for (const [topic, state] of this.#topics) {
      state.load ??= new NumberedLoad(this.#bootstrap, {
        topic,
        partitions: state.partitions,
        recordsPerSecond: RECORDS_PER_SECOND * state.partitions,
        valueBytes: 0,
        connection: { onWarning: () => undefined },
        producer: { deliveryTimeoutMs: DELIVERY_TIMEOUT_MS },
        timeline: {
          acknowledged: (_, partition, offset) =>
            this.ends.set(`${topic}:${partition}`, offset + 1),
          failed: (_, error) => (this.#failure = error),
        },
      });
    }
  }

  /** Resolves when `ends` is final. */
  async pause(): Promise<void> {
    this.#isPaused = true;
    for (const state of this.#topics.values()) {
      await state.load?.stop();
      state.load = undefined;
    }
  }

  /** Throws if a write has failed. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.pause();
  }
}

export async function createTopic(admin: Admin, name: string, partitions: number): Promise<void> {
  const topic = { name, partitions };
  unwrap((await admin.createTopics([topic])).get(topic));
}
