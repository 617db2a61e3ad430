// The client that creates the topics, keeps a table of the input, and finally reads all topics.

import { type ConsumerRecord, type TopicTable, type Topic, unwrap } from "@odradek/client";
import { ClientProcess } from "./client_process.ts";
import { BURSTS } from "./connections/closing_producer.ts";
import type { Model } from "./model.ts";
import { GROUP, OUTPUT_BYTES_MAX } from "./plan.ts";
import { DEAD_LETTERS, INPUT, type Input, OUTPUT } from "./topics.ts";

const TABLE_STALL_MS = 60_000;

export class Observer {
  readonly process: ClientProcess;
  readonly #model: Model;
  #table: TopicTable<string, Input> | undefined;

  constructor(model: Model) {
    this.#model = model;
    this.process = new ClientProcess(model, "observer");
  }

  async createTopics(): Promise<void> {
    const { partitions, transactionVersion } = this.#model.plan;
    const { admin } = this.process.kafka;
    const topics = [
      { name: INPUT.name, partitions },
      { name: OUTPUT.name, partitions: 2, configs: { "max.message.bytes": `${OUTPUT_BYTES_MAX}` } },
      { name: DEAD_LETTERS.name, partitions: 1 },
      { name: BURSTS, partitions: 1 },
    ];
    for (const outcome of (await admin.createTopics(topics)).values()) unwrap(outcome);
    if (transactionVersion === 2) return;
    const change = { feature: "transaction.version", level: 0, way: "safe downgrade" } as const;
    await admin.updateFeatures([change]);
  }

  /** Opens a table amid the writes and faults. It must contain all earlier writes. */
  async openTable(): Promise<void> {
    await this.process.sleep(0, 30_000);
    const { writes } = this.#model;
    const before = writes.lastAcknowledged();
    this.#table = await this.process.kafka.table(INPUT, { stallTimeoutMs: TABLE_STALL_MS });
    this.#model.note(this.process.name, "table opened");
    writes.expectInTable(before, this.#table);
  }

  /** The table's entries, once it has caught up. */
  async tableEntries(): Promise<Map<string, Input>> {
    await this.#table?.sync();
    return new Map(this.#table);
  }

  /** All committed records of a topic, in order within each partition. */
  async read<V>(topic: Topic<string, V>): Promise<ConsumerRecord<string, V>[]> {
    const records: ConsumerRecord<string, V>[] = [];
    const options = { until: "end", isolationLevel: "read_committed" } as const;
    for await (const batch of this.process.kafka.read(topic, options)) records.push(...batch);
    return records;
  }

  /** Whether the group's committed offsets are beyond all these records. */
  async isCommitted(records: readonly ConsumerRecord<string, Input>[]): Promise<boolean> {
    const committed = await this.process.kafka.admin.listGroupOffsets(GROUP);
    const offsets = new Map(committed.map(({ partition, offset }) => [partition, offset]));
    return records.every(({ partition, offset }) => offset < (offsets.get(partition) ?? 0));
  }

  async hasOpenTransactions(): Promise<boolean> {
    const all = await this.process.kafka.admin.listTransactions();
    return all.some(({ state }) => state === "Ongoing" || state.startsWith("Prepare"));
  }
}
