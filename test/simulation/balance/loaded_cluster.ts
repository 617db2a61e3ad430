// A scripted cluster with a topic, a steady producer, and a check that no record is lost.

import { sleep } from "@odradek/base";
import { type Cluster, Producer, unwrap } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import type { OperationContext, OperationEvent } from "@odradek/operations/operation";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import type { ClusterSnapshot } from "@odradek/operations/snapshot/snapshot";
import { readBatches, readRecords } from "@odradek/protocol";
import { Fetch } from "@odradek/protocol/messages/fetch";
import * as assert from "uvu/assert";
import { ScriptedCluster } from "../scenarios/scripted_cluster.ts";

export const TOPIC = "orders";
export const KB = 1024;
export const MB = 1024 * KB;
const LONG_MS = 900_000;

export class LoadedCluster extends ScriptedCluster {
  readonly events: OperationEvent[] = [];
  readonly cluster: Cluster = this.connect("operator");
  readonly #producer = new Producer(this.connect("producer"));
  /** The timestamp of each acknowledged record, which is unique, by partition and offset. */
  readonly #acknowledged: Map<number, number>[] = [];
  #sent = 0;
  /** The log start offset of every partition. */
  #startOffset = 0;
  #load: Promise<void> | undefined;

  context(signal: AbortSignal = new AbortController().signal): OperationContext {
    return { cluster: this.cluster, signal, report: (event) => this.events.push(event) };
  }

  /** Lets time pass until a promise resolves, and fails the test if it never does. */
  async run<T>(promise: Promise<T>): Promise<T> {
    const outcome = await this.within(
      promise.then((value) => ({ value })),
      LONG_MS,
    );
    assert.ok(outcome, `Timed out\n${this.lines.slice(-40).join("\n")}`);
    return outcome.value;
  }

  pass(ms: number): Promise<void> {
    return this.run(sleep(this.world.clock, ms));
  }

  snapshot(): Promise<ClusterSnapshot> {
    return this.run(readSnapshot(this.cluster));
  }

  /** Creates the topic, and writes about `bytes` to each partition. */
  async fill(replicas: readonly (readonly number[])[], bytes: number): Promise<void> {
    const topic = { name: TOPIC, replicas };
    unwrap((await this.run(this.cluster.admin.createTopics([topic]))).get(topic));
    for (const _ of replicas) this.#acknowledged.push(new Map());
    const valueBytes = Math.min(bytes, 64 * KB);
    for (let written = 0; written < bytes; written += valueBytes) {
      await this.run(Promise.all(replicas.map((_, i) => this.#send(i, valueBytes))));
    }
  }

  /** Deletes the first record of each partition. */
  async deleteFirstRecords(): Promise<void> {
    const offset = ++this.#startOffset;
    const cuts = this.#acknowledged.map((_, partition) => ({ topic: TOPIC, partition, offset }));
    (await this.run(this.cluster.admin.deleteRecords(cuts))).forEach(unwrap);
    for (const records of this.#acknowledged) records.delete(offset - 1);
  }

  /** Writes small records to all partitions in turn, until `verify`. A failed write is an error. */
  startLoad(everyMs = 100): void {
    const load = async (): Promise<void> => {
      do {
        await this.#send(this.#sent % this.#acknowledged.length, 20);
        await sleep(this.world.clock, everyMs);
      } while (this.#load !== undefined);
    };
    this.#load = load();
    // `verify` awaits it.
    this.#load.catch(() => undefined);
  }

  /** Stops the load. Every acknowledged record must be at its offset on the leader. */
  async verify(): Promise<void> {
    const load = this.#load;
    this.#load = undefined;
    await this.run(load ?? Promise.resolve());
    for (const [partition, expected] of this.#acknowledged.entries()) {
      const found = await this.run(this.cluster.persist(() => this.#read(partition)));
      const lost = [...expected].filter(([offset, stamp]) => found.get(offset) !== stamp);
      assert.equal(lost, [], `partition ${partition} has lost records`);
    }
  }

  /** The dynamic throttle configs of the topic and of these brokers. */
  async throttles(brokers: readonly number[]): Promise<string[]> {
    const resources = [
      { type: "topic", name: TOPIC } as const,
      ...brokers.map((id) => ({ type: "broker", name: `${id}` }) as const),
    ];
    // The last change needs a moment to reach all brokers.
    await this.pass(1000);
    const described = await this.run(this.cluster.admin.describeConfigs(resources));
    return [...described].flatMap(([resource, outcome]) =>
      unwrap(outcome)
        .filter(({ name, source }) => /throttled|log\.dirs\.io/.test(name) && source <= 2)
        .map(({ name, value }) => `${resource.name} ${name}=${value}`),
    );
  }

  async #send(partition: number, bytes: number): Promise<void> {
    const timestamp = this.world.clock.now() - 1e6 + this.#sent++;
    const value = new Uint8Array(bytes);
    const { offset } = await this.#producer.send({ topic: TOPIC, partition, value, timestamp });
    this.#acknowledged[partition]?.set(offset, timestamp);
  }

  async #read(partition: number): Promise<Map<number, number>> {
    const found = new Map<number, number>();
    this.cluster.invalidate();
    const { topicId, partitions: views } = await this.cluster.topic(TOPIC);
    const node = views[partition]?.leader ?? 1;
    for (let next = this.#startOffset; ;) {
      const partitions = [{ partition, fetchOffset: BigInt(next), partitionMaxBytes: MB }];
      const topics = [{ topicId, partitions }];
      const body = { maxWaitMs: 0, minBytes: 0, topics, forgottenTopicsData: [] };
      const { responses } = await this.cluster.ask({ node }, Fetch, body);
      const response = responses[0]?.partitions[0];
      throwIfRefused(response?.errorCode ?? -1);
      assert.is(Number(response?.logStartOffset), this.#startOffset, "the log start offset");
      const records = response?.records as Uint8Array | null;
      if (records === null || records.length === 0) return found;
      for (const batch of readBatches(records)) {
        for (const { offset, timestamp } of readRecords(batch)) found.set(offset, timestamp);
        next = batch.nextOffset;
      }
    }
  }
}
