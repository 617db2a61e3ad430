// Writes a record to every partition of some topics, a few times a second.

import { Admin, type Cluster, Producer, unwrap } from "@odradek/client";
import { pause } from "../../chaos/settled.ts";

const INTERVAL_MS = 200;
/** Outlasts a restart of the broker. */
const DELIVERY_TIMEOUT_MS = 600_000;

export class Feed implements AsyncDisposable {
  /** The end offset of each `TOPIC:NUMBER`. */
  readonly ends: Map<string, number> = new Map();
  readonly #admin: Admin;
  readonly #producer: Producer;
  #writing: Promise<void> | undefined;
  #isPaused = true;
  #failure: unknown;

  constructor(cluster: Cluster) {
    this.#admin = new Admin(cluster);
    this.#producer = new Producer(cluster, { deliveryTimeoutMs: DELIVERY_TIMEOUT_MS });
  }

  async addTopic(name: string, partitions: number): Promise<void> {
    await createTopic(this.#admin, name, partitions);
    for (let i = 0; i < partitions; i++) this.ends.set(`${name}:${i}`, 0);
  }

  resume(): void {
    this.#isPaused = false;
    this.#writing ??= this.#write().catch((error: unknown) => void (this.#failure = error));
  }

  /** Resolves when `ends` is final. */
  async pause(): Promise<void> {
    this.#isPaused = true;
    await this.#writing;
    this.#writing = undefined;
  }

  /** Throws if a write has failed. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pause();
    await this.#producer.close();
  }

  async #write(): Promise<void> {
    while (!this.#isPaused) {
      const writes = [...this.ends.keys()].map(async (name) => {
        const [topic = "", number] = name.split(":");
        const record = { topic, partition: Number(number), value: "x" };
        this.ends.set(name, (await this.#producer.send(record)).offset + 1);
      });
      await Promise.all(writes);
      await pause(INTERVAL_MS);
    }
  }
}

export async function createTopic(admin: Admin, name: string, partitions: number): Promise<void> {
  const topic = { name, partitions };
  unwrap((await admin.createTopics([topic])).get(topic));
}
