// A fake cluster with the topic "t" and the group "g", for tests of group consumers.

import { sleep } from "@odradek/base";
import { buildBatch } from "@odradek/protocol/records/builder";
import type { Cluster } from "../cluster.ts";
import type { GroupConsumer } from "../groups/group_consumer.ts";
import type { GroupConsumerOptions } from "../groups/options.ts";
import { text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import type { Warning, WarningCode } from "../warning.ts";
import type { FakeClusterOptions } from "./fake_broker.ts";
import { FakeCluster } from "./fake_cluster.ts";
import type { FakeGroup } from "./fake_groups.ts";

export const letters = topic("t", { value: text });

export class ConsumerBench {
  readonly fake: FakeCluster;
  readonly cluster: Cluster;
  readonly warnings: Warning[] = [];
  /** The rebalance events of all members, as "assigned 0,1". */
  readonly rebalances: string[] = [];
  /** What `watch` has caught. */
  readonly failures: Error[] = [];

  constructor(partitions = 1, options?: FakeClusterOptions) {
    this.fake = new FakeCluster(options);
    this.fake.addTopic("t", partitions);
    this.cluster = this.fake.cluster({
      metadataAgeMsMax: 20_000,
      onWarning: (warning) => void this.warnings.push(warning),
    });
  }

  get group(): FakeGroup {
    return this.fake.group("g");
  }

  get nowMs(): number {
    return this.fake.clock.monotonic();
  }

  consumer(options: Omit<GroupConsumerOptions, "groupId"> = {}): GroupConsumer {
    return this.cluster.consumer("g", {
      heartbeatMs: 500,
      autoCommitMs: 1000,
      onRebalance: ({ type, partitions }) =>
        void this.rebalances.push(`${type} ${partitions.map((one) => one.partition).sort()}`),
      ...options,
    });
  }

  /** Appends one batch with a record per character. "A" and "a" have the same key. */
  write(values: string, partition = 0, name = "t"): void {
    const records = [...values].map((value) => ({
      key: Buffer.from(value.toLowerCase()),
      value: Buffer.from(value),
    }));
    this.fake.log(name, partition).append(buildBatch(records), 0);
  }

  /** Lets a loop run in the background, and records its error. */
  watch(running: Promise<unknown>): void {
    running.catch((error: Error) => this.failures.push(error));
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.fake.clock, ms);
  }

  pass(ms: number): Promise<void> {
    return this.fake.clock.runUntil(this.nowMs + ms);
  }

  /** Runs the clock until the promise settles, and returns how long that took. */
  async time(promise: Promise<unknown>): Promise<number> {
    const startMs = this.nowMs;
    await this.fake.clock.runFor(promise, 600_000);
    return this.nowMs - startMs;
  }

  committed(partition = 0): number | undefined {
    return this.group.offsets.get(`t ${partition}`);
  }

  messages(code: WarningCode): string[] {
    return this.warnings.filter((one) => one.code === code).map(({ message }) => message);
  }

  /** The sum of the counter `odradek_client_NAME_total`. */
  counted(name: string): number {
    const metric = this.cluster
      .metrics()
      .find((one) => one.name === `odradek_client_${name}_total`);
    return metric?.values.reduce((sum, { value }) => sum + value, 0) ?? Number.NaN;
  }
}
