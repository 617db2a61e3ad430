// Raw requests to a tiered cluster. They go to broker 1, and work while partitions change reactors.

import { sleep } from "@odradek/base";
import { Producer, unwrap } from "@odradek/client";
import { textBatch } from "@odradek/log/testing/batches";
import { Peer } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { Produce } from "@odradek/protocol/messages/produce";
import { readBatches } from "@odradek/protocol/records/batch";
import type { AnyApi, RequestDraft } from "@odradek/protocol/schema/mod";
import { inspectPartition } from "@odradek/tiered/testing/inspect";
import * as assert from "uvu/assert";
import { TieredCluster, type TieredOptions, TOPIC, valueAt } from "../tiered_cluster.ts";

export const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, i) => from + i);

export interface FetchOptions extends Partial<RequestDraft<typeof Fetch>> {
  readonly broker?: number;
  readonly version?: number;
  readonly partitionMaxBytes?: number;
}

export class Readers {
  readonly cluster: TieredCluster;
  /** The duration of the last Fetch or ListOffsets request. */
  elapsedMs = 0;
  readonly #ends: number[] = [];

  private constructor(cluster: TieredCluster) {
    this.cluster = cluster;
  }

  /** With the default of 22 records, offsets 0 to 19 of each partition are only in the bucket. */
  static async start(
    options: TieredOptions & { reactors?: number; partitions?: number; records?: number } = {},
  ): Promise<Readers> {
    const { reactors = 1, partitions = 1, records = 22 } = options;
    const settings = { "odradek.reactors": reactors, ...options.settings };
    const cluster = await TieredCluster.start({ ...options, settings });
    if (partitions > 1) {
      const growing = cluster.admin.createPartitions([{ name: TOPIC, partitions }]);
      (await cluster.run(growing)).forEach(unwrap);
    }
    await cluster.pass(500);
    const readers = new Readers(cluster);
    for (const partition of range(0, partitions)) await readers.produce(records, { partition });
    if (records > 0) await readers.tiered();
    return readers;
  }

  get nowMs(): number {
    return this.cluster.world.clock.monotonic();
  }

  async produce(count: number, options: { partition?: number; timestamp?: number } = {}) {
    const { partition: index = 0, timestamp = Math.floor(this.cluster.world.clock.now()) } =
      options;
    for (let i = 0; i < count; i++) {
      const offset = this.#ends[index] ?? 0;
      const records = textBatch([valueAt(offset)], { timestamp }).bytes;
      const topicData = [{ name: TOPIC, partitionData: [{ index, records }] }];
      const body = { acks: -1, timeoutMs: 10_000, topicData };
      const { responses } = await this.cluster.send(1, Produce, { version: 11, body });
      assert.is(responses[0]?.partitionResponses[0]?.baseOffset, BigInt(offset));
      this.#ends[index] = offset + 1;
    }
  }

  /** Writes a transaction for each entry, and returns the committed values. */
  async transact(plan: readonly (readonly ["commit" | "abort", count: number])[]) {
    const { cluster } = this;
    const producer = new Producer(cluster.connect("producer"), { transactionalId: "writer" });
    const committed: string[] = [];
    for (const [i, [end, count]] of plan.entries()) {
      const values = range(0, count).map((n) => `${end} ${i} ${valueAt(n)}`);
      const abort = new Error("The test aborts the transaction");
      const ending = producer.transaction(async (transaction) => {
        for (const value of values) await transaction.send({ topic: TOPIC, value });
        if (end === "abort") throw abort;
      });
      await cluster.run(ending.catch((error: unknown) => assert.is(error, abort)));
      if (end === "commit") committed.push(...values);
    }
    await cluster.pass(1000);
    return committed;
  }

  /** Waits until the leader keeps only the active segment of each partition. */
  async tiered(): Promise<void> {
    await this.cluster.until("the closed segments are deleted locally", () => {
      const all = [...(this.cluster.machine(1).running?.partitions() ?? [])];
      const logs = all.filter(({ topic }) => topic === TOPIC).map(({ log }) => log);
      const isComplete = logs.length === Math.max(1, this.#ends.length);
      return isComplete && logs.every(({ segments }) => segments.length === 1);
    });
  }

  /** Delays the downloads of matching records, and returns the list to which their keys go. */
  delayDownloads(ms: number, keys = /\.log$/): string[] {
    const downloads: string[] = [];
    this.cluster.bucket.intercept = async ({ kind, key }) => {
      if (kind !== "get" || !keys.test(key)) return;
      downloads.push(key);
      await sleep(this.cluster.world.clock, ms);
    };
    return downloads;
  }

  /** Damages an object of partition 0, and returns the function that restores it. */
  damage(offset: number, how: "lost" | "corrupt" | "truncated", suffix = ".log"): () => void {
    const { objects } = this.cluster.bucket;
    const [prefix = ""] = objects.keys().flatMap((key) => /^.*\/0\//.exec(key) ?? []);
    const segment = inspectPartition(objects, prefix).segments.find(
      (one) => offset < one.endOffset,
    );
    const key = segment?.key.replace(/\.log$/, suffix) ?? "";
    const original = objects.get(key);
    assert.ok(original, `Offset ${offset} is uploaded`);
    if (how === "lost") objects.delete(key);
    else objects.set(key, how === "corrupt" ? original.toReversed() : original.subarray(0, 50));
    return () => void objects.set(key, original);
  }

  /** `positions` has the fetch offset of each partition. */
  async fetch(positions: Readonly<Record<number, number>>, options: FetchOptions = {}) {
    const { broker = 1, version = 12, partitionMaxBytes = 1 << 20, ...fields } = options;
    const wanted = Object.entries(positions).map(([partition, offset]) => {
      return { partition: Number(partition), fetchOffset: BigInt(offset), partitionMaxBytes };
    });
    const topics = [{ topic: TOPIC, partitions: wanted }];
    const body = { maxWaitMs: 0, minBytes: 1, topics, ...fields };
    const { responses, sessionId } = await this.#timed(broker, Fetch, { version, body });
    const partitions = responses.flatMap((topic) => topic.partitions);
    return {
      sessionId,
      partitions,
      elapsedMs: this.elapsedMs,
      /** For each partition, its error or the base offsets of its batches. */
      results: partitions.map(({ errorCode, records }) =>
        errorCode === 0
          ? Array.from(readBatches(records ?? new Uint8Array(0)), (batch) => batch.baseOffset)
          : errorName(errorCode),
      ),
    };
  }

  /** The offset in partition 0, or the error. */
  async offsetAt(timestamp: number, timeoutMs = 0): Promise<number | string> {
    const partitions = [{ partitionIndex: 0, timestamp: BigInt(timestamp) }];
    const body = { replicaId: -1, isolationLevel: 0, topics: [{ name: TOPIC, partitions }] };
    const { topics } = await this.#timed(1, ListOffsets, {
      version: 11,
      body: { ...body, timeoutMs },
    });
    const { errorCode = -1, offset } = topics[0]?.partitions[0] ?? {};
    return errorCode === 0 ? Number(offset) : errorName(errorCode);
  }

  /** Sets `elapsedMs`. The caller cannot measure it, because `run` advances time in steps. */
  async #timed<A extends AnyApi>(
    id: number,
    api: A,
    request: { version: number; body: RequestDraft<A> },
  ) {
    const { network, clock } = this.cluster.world;
    const send = async () => {
      const socket = await network.transport("client").connect({ host: `node-${id}`, port: 9092 });
      const peer = new Peer(socket, { clock, clientId: "reader" });
      const startMs = this.nowMs;
      const response = await peer.ask(api, request, { timeoutMs: 50_000 });
      this.elapsedMs = this.nowMs - startMs;
      void peer.close();
      return response;
    };
    return await this.cluster.run(send());
  }

  /** Runs an action in simulated time, such as during a request. */
  after(ms: number, action: () => void): void {
    this.cluster.world.clock.schedule(ms, action);
  }
}
