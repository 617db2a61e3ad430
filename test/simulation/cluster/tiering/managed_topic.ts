// A tiered topic from its creation to its deletion. While records are written and read, an operator
// deletes records, moves replicas, pauses uploads, and turns tiering off and on.

import { type Random, reason } from "@odradek/base";
import { type Cluster, Consumer, Producer } from "@odradek/client";
import { RetainedRecords, type Retention } from "../../checkers/tiering/retained_records.ts";
import { checkNotReset, checkRead, textOf } from "../../checkers/tiering/tiered_reads.ts";
import { between, oneOf, weighted } from "../../workload/chances.ts";
import type { Covered } from "../coverage.ts";
import { NODES } from "../properties.ts";
import { anyRack, clusterOf, rest } from "../surroundings.ts";
import {
  type Configs,
  configure,
  create,
  deleteTopic,
  lasting,
  reassign,
  succeeds,
  type TieringContext,
} from "./context.ts";
import { tieredConfigs } from "./settings.ts";

const OFF = { "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" };
const PAUSED = {
  "remote.log.copy.disable": "true",
  "local.retention.bytes": "-2",
  "local.retention.ms": "-2",
};

export class ManagedTopic {
  readonly #context: TieringContext;
  readonly #name: string;
  readonly #random: Random;
  readonly #cluster: Cluster;
  readonly #retention: Retention;
  readonly #records: RetainedRecords;
  #isDeleted = false;

  constructor(context: TieringContext, name: string) {
    const { world, machines, manifests } = context;
    const random = world.chance();
    this.#context = context;
    this.#name = name;
    this.#random = random;
    this.#cluster = clusterOf(world, name);
    this.#retention = {
      ms: oneOf(random, [-1, -1, between(random, 10_000, 40_000)]),
      bytes: oneOf(random, [-1, -1, between(random, 3000, 10_000)]),
    };
    const latestMs = (): number =>
      world.clock.now() + Math.max(...machines.map(({ wallOffsetMsMax }) => wallOffsetMsMax));
    this.#records = new RetainedRecords(this.#retention, latestMs);
    manifests.watch(name, {
      firstRetained: () => this.#records.firstOffset,
      retired: (endOffset) => this.#records.mayDeleteBelow(endOffset),
    });
  }

  /** Resolves when the topic is deleted, or the clients stop. */
  async run(): Promise<void> {
    const { ms, bytes } = this.#retention;
    const retention = { "retention.ms": `${ms}`, "retention.bytes": `${bytes}` };
    await create(this.#context, this.#name, { ...tieredConfigs(this.#random), ...retention });
    await Promise.all([this.#write(), this.#readAtIntervals(), this.#administer()]);
    if (this.#isDeleted) await this.#cluster.close();
  }

  /** After the faults, all retained records must be readable. */
  async finish(): Promise<void> {
    if (this.#isDeleted) return;
    const all = { topic: this.#name, offset: "earliest", until: "end" } as const;
    const records = new Consumer(this.#cluster).consume(all);
    const read = new Map(
      await Array.fromAsync(records, (one) => [one.offset, textOf(one)] as const),
    );
    checkRead(this.#context.world, { name: this.#name, read }, this.#records.all);
  }

  async #rest(msMax: number): Promise<boolean> {
    return (await rest(this.#context, this.#random.below(msMax))) && !this.#isDeleted;
  }

  async #write(): Promise<void> {
    const producer = new Producer(this.#cluster, { deliveryTimeoutMs: 10_000 });
    for (let number = 0; await this.#rest(2500); number++) {
      const value = `${number}`.padEnd(between(this.#random, 100, 700));
      const record = { value, timestamp: this.#context.world.clock.now() };
      this.#records.sending(value);
      const sending = producer
        .send({ topic: this.#name, partition: 0, ...record })
        .then(({ offset }) => this.#records.acknowledged({ ...record, offset }));
      await succeeds(this.#context, sending);
    }
    await producer.close();
  }

  async #readAtIntervals(): Promise<void> {
    while (await this.#rest(15_000)) if (this.#records.all.length > 0) await this.#read();
  }

  /** Starts at a retained record, by its offset or its timestamp. */
  async #read(): Promise<void> {
    const { world } = this.#context;
    const [name, random] = [this.#name, this.#random];
    const first = oneOf(random, this.#records.all);
    const offset = oneOf(random, [first.offset, new Date(first.timestamp)]);
    const consumer = new Consumer(this.#cluster, { rack: anyRack(random), reset: "fail" });
    const options = { topic: name, partition: 0, offset, signal: lasting(this.#context, 3000) };
    const read = new Map<number, string>();
    let position = first.offset;
    try {
      for await (const record of consumer.consume(options)) {
        read.set(record.offset, textOf(record));
        position = record.offset + 1;
      }
    } catch (error) {
      world.transcript.note(name, "failed", reason(error));
      // Tiering may have been turned off since the last periodic check.
      this.#context.manifests.check();
      if (position >= this.#records.firstOffset) checkNotReset(world, name, error);
    }
    const passed = this.#records.all.filter(
      (one) => one.offset >= first.offset && one.offset < position,
    );
    checkRead(world, { name, read }, passed);
  }

  async #administer(): Promise<void> {
    const { world, coverage } = this.#context;
    while (await this.#rest(20_000)) {
      const [event, change] = weighted<[Covered, () => Promise<unknown>]>(this.#random, [
        [3, ["tiered records deleted", () => this.#deleteRecords()]],
        [4, ["tiered replicas moved", () => this.#move()]],
        [2, ["tiering turned off", () => this.#interrupt(OFF)]],
        [1, ["uploads paused", () => this.#interrupt(PAUSED)]],
        [1, ["tiered topics deleted", () => this.#delete()]],
      ]);
      world.transcript.note("tiering", this.#name, event);
      if (await succeeds(this.#context, change())) coverage.count(event);
    }
  }

  #deleteRecords(): Promise<unknown> {
    const ends = this.#records.all.map(({ offset }) => offset + 1);
    const offset = oneOf(this.#random, [0, ...ends]);
    this.#records.mayDeleteBelow(offset);
    return this.#context.admin.deleteRecords([{ topic: this.#name, partition: 0, offset }]);
  }

  /** Moves a replica to another log directory, or removes it from its broker and adds it again. */
  async #move(): Promise<unknown> {
    const { admin, logDirs } = this.#context;
    const [topic, random] = [this.#name, this.#random];
    const node = oneOf(random, NODES);
    if (logDirs.length > 1 && random.below(2) === 0) {
      const path = oneOf(random, logDirs);
      return await admin.alterReplicaLogDirs([{ topic, partition: 0, node, path }]);
    }
    const others = NODES.filter((id) => id !== node);
    await reassign(this.#context, topic, others);
    return await reassign(this.#context, topic, [node, ...others]);
  }

  async #interrupt(configs: Configs): Promise<void> {
    await configure(this.#context, this.#name, configs);
    await this.#rest(oneOf(this.#random, [1, 8000]));
    await configure(this.#context, this.#name, tieredConfigs(this.#random));
  }

  async #delete(): Promise<void> {
    this.#isDeleted = true;
    this.#records.mayDeleteBelow(Infinity);
    await deleteTopic(this.#context, this.#name);
  }
}
