// Fake brokers with an input and an output topic, for tests of exactly-once loops and tables.

import type { Cluster } from "../cluster.ts";
import type { ClusterSettings } from "../cluster/connections.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import type { TypedRecord } from "../producer/record.ts";
import { text } from "../serdes/serde.ts";
import { type Topic, topic } from "../serdes/topic.ts";
import type { Warning, WarningCode } from "../warning.ts";
import { FakeCluster } from "./fake_cluster.ts";

export const INPUT = topic("in", { value: text });
export const OUTPUT = topic("out", { value: text });
export const DEAD = topic("dead", { value: text });

const SETTLE_MS_MAX = 600_000;

export class ProcessingBench {
  readonly fake: FakeCluster;
  readonly warnings: Warning[] = [];

  constructor({ partitions = 1, transactionVersion = 2 } = {}) {
    this.fake = new FakeCluster({ transactionVersion });
    this.fake.addTopic(INPUT.name, partitions);
    this.fake.addTopic(OUTPUT.name, 1);
  }

  connect(settings: ClusterSettings = {}): Cluster {
    return this.fake.cluster({ onWarning: (one) => void this.warnings.push(one), ...settings });
  }

  warned(code: WarningCode): string[] {
    return this.warnings.filter((one) => one.code === code).map(({ message }) => message);
  }

  pass(ms: number): Promise<void> {
    return this.fake.clock.runUntil(this.fake.clock.monotonic() + ms);
  }

  settle<T>(promise: Promise<T>): Promise<T> {
    return this.fake.clock.runFor(promise, SETTLE_MS_MAX);
  }

  /** Resolves with the error of a promise that must reject. */
  failureOf(promise: Promise<unknown>): Promise<Error> {
    const resolved = (): never => {
      throw new Error("Expected a rejection");
    };
    return this.settle(promise.then(resolved, (error: Error) => error));
  }

  /** Writes to the input. Plain values go to the partitions in turn. */
  async write(records: readonly (string | TypedRecord<string, string>)[]): Promise<void> {
    const partitions = this.fake.topics.get(INPUT.name)?.partitions.length ?? 1;
    const kafka = this.fake.cluster();
    const all = records.map((value, i) =>
      typeof value === "string" ? { value, partition: i % partitions } : value,
    );
    await this.settle(kafka.producer().sendAll(INPUT, all));
    kafka.destroy();
  }

  async committed(from: Topic<string, string> = OUTPUT): Promise<(string | null)[]> {
    return (await this.committedRecords(from)).map(({ value }) => value);
  }

  committedRecords(from: Topic<string, string>): Promise<ConsumerRecord<string, string>[]> {
    const kafka = this.fake.cluster();
    const batches = kafka.read(from, { until: "end", isolationLevel: "read_committed" });
    const read = async (): Promise<ConsumerRecord<string, string>[]> => {
      const records: ConsumerRecord<string, string>[] = [];
      for await (const batch of batches) records.push(...batch);
      return records;
    };
    return this.settle(read().finally(() => kafka.destroy()));
  }
}
