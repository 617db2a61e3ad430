// The topics of a run: an empty one for each time a client writes, and those that all clients read.

import { type Cluster, connect, Producer, unwrap } from "@odradek/client";
import type { Row } from "./rows.ts";
import { ensureTopics } from "../../../harness/topics.ts";

/** Some clients send all records of a call as one batch. */
const CONFIGS = { "max.message.bytes": String(10 << 20) };
/** One after the other in the same partition. */
const RUN = 100;
/** The most records whose writes are awaited together. */
const WRITTEN_MAX = 10_000;

export class BenchTopics implements AsyncDisposable {
  readonly #cluster: Cluster;
  /** By their partitions and the size of records. */
  readonly #filled = new Map<string, Promise<string>>();
  readonly #names = new Set<string>();

  constructor(address: string) {
    this.#cluster = connect(address, { requestTimeoutMs: 60_000 });
  }

  /** The topic for one measurement of a row. */
  async for(row: Row): Promise<string> {
    if (row.kind !== "read") return await this.#create(row.partitions);
    const key = `${row.partitions} ${row.bytes}`;
    const known = this.#filled.get(key);
    if (known !== undefined) return await known;
    const filling = this.#fill(row);
    this.#filled.set(key, filling);
    return await filling;
  }

  /** After a measurement. What is read stays for the next client. */
  async done(row: Row, topic: string): Promise<void> {
    if (row.kind === "read") return;
    unwrap((await this.#cluster.admin.deleteTopics([topic])).get(topic));
    this.#names.delete(topic);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#names.size > 0) await this.#cluster.admin.deleteTopics([...this.#names]);
    this.#cluster.close();
  }

  async #create(partitions: number): Promise<string> {
    const name = `bench-${process.pid}-${this.#names.size}-${Date.now()}`;
    const topic = { name, partitions, replicationFactor: 1, configs: CONFIGS };
    await ensureTopics(this.#cluster.admin, [topic]);
    this.#names.add(name);
    return name;
  }

  async #fill({ partitions, records, bytes }: Row): Promise<string> {
    const topic = await this.#create(partitions);
    await using producer = new Producer(this.#cluster);
    for (let from = 0; from < records; from += WRITTEN_MAX) {
      const count = Math.min(WRITTEN_MAX, records - from);
      await Promise.all(
        Array.from({ length: count }, (_, i) => {
          const n = from + i;
          return producer.send({
            topic,
            partition: Math.floor(n / RUN) % partitions,
            key: `key-${n}`,
            value: `${n} `.repeat(bytes).slice(0, bytes),
            headers: [{ key: "n", value: String(n) }],
          });
        }),
      );
    }
    return topic;
  }
}
