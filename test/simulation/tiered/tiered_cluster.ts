// A scripted cluster with a simulated bucket and one tiered partition, which broker 1 leads first.

import { loadTiering } from "@odradek/broker/features/tiering/load";
import type { Replica } from "@odradek/broker/replica/replica";
import type { TieringStatus } from "@odradek/broker/replica/tiering";
import { Admin, Consumer, unwrap } from "@odradek/client";
import { textBatch } from "@odradek/log/testing/batches";
import { Peer } from "@odradek/network";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { DeleteRecords } from "@odradek/protocol/messages/delete_records";
import { Produce } from "@odradek/protocol/messages/produce";
import type { BatchOptions } from "@odradek/protocol/records/builder";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { LocalStorage } from "@odradek/tiered/local_storage";
import { SimulatedBucket } from "@odradek/tiered/testing/simulated_bucket";
import * as assert from "uvu/assert";
import { restore } from "../cluster/outages/backups.ts";
import { CLUSTER_ID } from "../node/node_set.ts";
import type { Properties } from "../node/properties.ts";
import { BROKERS, CONTROLLER, ScriptedCluster } from "../scenarios/scripted_cluster.ts";

await loadTiering();

export const TOPIC = "tiered";
export const PARTITION = { topic: TOPIC, partition: 0 };
/** The size of each batch of `produce`. Five of them fill a segment. */
export const BATCH_BYTES = 200;
export const valueAt = (offset: number): string => String(offset).padEnd(130, ".");

const SETTINGS: Properties = {
  "remote.log.storage.system.enable": "true",
  "rsm.config.storage.s3.bucket.name": "simulated",
  "remote.log.manager.task.interval.ms": 200,
  "log.segment.delete.delay.ms": 100,
  "odradek.tiered.delete.delay.ms": 1000,
  "odradek.reactors": 1,
};
const TUNING = {
  deleteDelayMs: 1000,
  cacheBytes: 4 << 20,
  blockBytes: 512,
  chunkBytes: 4096,
  partBytes: 4096,
};
const CONFIGS = {
  "remote.storage.enable": "true",
  "internal.segment.bytes": String(5 * BATCH_BYTES),
  "local.retention.bytes": "1",
  "retention.ms": "-1",
  "min.insync.replicas": "1",
};

export interface TieredOptions {
  readonly brokers?: 1 | 3;
  readonly seed?: number;
  readonly settings?: Properties;
  /** The topic's configs. */
  readonly configs?: Readonly<Record<string, string>>;
}

export class TieredCluster extends ScriptedCluster {
  readonly bucket: SimulatedBucket;
  readonly brokers: readonly number[];
  readonly admin: Admin;
  /** The storage service of each broker's last process. */
  readonly storages = new Map<number, LocalStorage>();

  constructor({ brokers: count = 1, seed = 1, settings }: TieredOptions) {
    const brokers = BROKERS.slice(0, count);
    super(
      seed,
      { ...SETTINGS, ...settings },
      {
        brokers,
        tieredOf:
          (id) =>
          ({ files, clock }, logger) => {
            const objects = this.bucket.connect(`node-${id}`);
            const storage = new LocalStorage({
              objects,
              clusterId: CLUSTER_ID,
              files,
              clock,
              logger,
              tuning: TUNING,
            });
            this.storages.set(id, storage);
            return storage.client;
          },
      },
    );
    this.brokers = brokers;
    this.bucket = new SimulatedBucket({ clock: this.world.clock, random: this.world.chance() });
    this.admin = new Admin(this.connect("admin"));
    for (const id of brokers) {
      this.machine(id).unsupervise();
      this.machine(id).watchers.push({ ended: () => void this.storages.get(id)?.close() });
    }
  }

  /** Brokers restart only when a test starts them. */
  static async start(options: TieredOptions = {}): Promise<TieredCluster> {
    const cluster = new TieredCluster(options);
    const { brokers, admin } = cluster;
    for (const id of [CONTROLLER, ...brokers]) await cluster.start(id);
    const topic = { name: TOPIC, replicas: [brokers], configs: { ...CONFIGS, ...options.configs } };
    (await cluster.run(admin.createTopics([topic]))).forEach(unwrap);
    await cluster.until("all replicas are open", () => cluster.replicas.length === brokers.length);
    return cluster;
  }

  /** The replicas on running brokers. */
  get replicas(): Replica[] {
    return this.brokers.flatMap((id) => this.replica(id, TOPIC) ?? []);
  }

  get leader(): Replica {
    const leader = this.replicas.find(({ isLeader }) => isLeader);
    assert.ok(leader, "The partition has a leader");
    return leader;
  }

  get status(): TieringStatus {
    const { tiering } = this.leader;
    assert.ok(tiering, "The topic is tiered");
    return tiering.status();
  }

  on(id: number): Replica {
    const replica = this.replica(id, TOPIC);
    assert.ok(replica, `Broker ${id} has a replica`);
    return replica;
  }

  /** The segments in the bucket, whether or not a manifest names them. */
  get storedSegments(): number {
    return [...this.bucket.objects.keys()].filter((key) => key.endsWith(".log")).length;
  }

  logged(pattern: RegExp): string[] {
    return [...this.lines, ...this.details].filter((line) => pattern.test(line));
  }

  async run<T>(promise: Promise<T>): Promise<T> {
    const settled = await this.within(promise.then((value) => ({ value })));
    assert.ok(settled, `Timed out\n${this.lines.slice(-30).join("\n")}`);
    return settled.value;
  }

  async pass(ms: number): Promise<void> {
    await this.within(new Promise(() => undefined), ms);
  }

  async send<A extends AnyApi>(
    id: number,
    api: A,
    request: { readonly version: number; readonly body: RequestDraft<A> },
  ): Promise<Response<A>> {
    const { network, clock } = this.world;
    const connecting = network.transport("client").connect({ host: `node-${id}`, port: 9092 });
    const peer = new Peer(await this.run(connecting), { clock, clientId: "raw" });
    const response = await this.run(peer.ask(api, request, { timeoutMs: 50_000 }));
    void peer.close();
    return response;
  }

  /** Writes a batch with acks=all and without retries. Returns its offset. */
  async append(records: Uint8Array, name = TOPIC): Promise<number> {
    const topicData = [{ name, partitionData: [{ index: 0, records }] }];
    const body = { acks: -1, timeoutMs: 10_000, topicData };
    const { responses } = await this.send(this.leader.leaderId, Produce, { version: 11, body });
    const result = responses[0]?.partitionResponses[0];
    assert.is(errorName(result?.errorCode ?? -1), "NONE");
    return Number(result?.baseOffset);
  }

  /** Writes one batch for each record, whose value is `valueAt` its offset. */
  async produce(count: number, options: BatchOptions = {}): Promise<void> {
    for (let i = 0; i < count; i++) {
      const header = { timestamp: Math.floor(this.world.clock.now()), ...options };
      await this.append(textBatch([valueAt(this.leader.log.endOffset)], header).bytes);
    }
  }

  /** Returns the committed values from an offset to the high watermark. */
  async consume(from = 0): Promise<string[]> {
    const { highWatermark } = this.leader;
    const cluster = this.connect("consumer");
    const consumer = new Consumer(cluster, { isolationLevel: "read_committed" });
    const values: string[] = [];
    const read = async (): Promise<void> => {
      for await (const record of consumer.consume({ ...PARTITION, offset: from })) {
        values.push(new TextDecoder().decode(record.value ?? undefined));
        if (record.offset + 1 >= highWatermark) return;
      }
    };
    if (from < highWatermark) await this.run(read());
    cluster.close();
    return values;
  }

  /** Asserts that the log is exactly the records of `produce` in [from, to). */
  async expectRecords(from: number, to: number): Promise<void> {
    await this.until(`offset ${to} is committed`, () => this.leader.highWatermark >= to);
    assert.is(this.leader.log.logStartOffset, from);
    const expected = Array.from({ length: to - from }, (_, i) => valueAt(from + i));
    assert.equal(await this.consume(from), expected);
  }

  /** Waits until all closed segments are uploaded, and no replica keeps an uploaded one. */
  tiered(): Promise<void> {
    return this.until("the closed segments are tiered", () => {
      const { lagSegments, uploadedOffset, isConfirmed } = this.status;
      const isTrimmed = ({ log }: Replica): boolean =>
        (log.segments[1]?.baseOffset ?? Infinity) > uploadedOffset + 1;
      return isConfirmed && lagSegments === 0 && this.replicas.every(isTrimmed);
    });
  }

  async alter(set: Readonly<Record<string, string>>): Promise<void> {
    const change = { type: "topic", name: TOPIC, set } as const;
    (await this.run(this.admin.alterConfigs([change]))).forEach(unwrap);
    await this.pass(100);
  }

  async deleteRecords(offset: number, timeoutMs = 2000): Promise<ErrorName> {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, offset: BigInt(offset) }] }];
    const request = { version: 2, body: { topics, timeoutMs } };
    const response = await this.send(this.leader.leaderId, DeleteRecords, request);
    return errorName(response.topics[0]?.partitions[0]?.errorCode ?? -1);
  }

  async reassign(replicas: readonly number[]): Promise<void> {
    (await this.run(this.admin.alterReassignments([{ ...PARTITION, replicas }]))).forEach(unwrap);
  }

  /** A clean election, once the replica is in sync. */
  async elect(id: number): Promise<void> {
    await this.until(`${id} is in sync`, () => this.replica(id, TOPIC)?.isInSync === true);
    await this.reassign([id, ...this.brokers.filter((other) => other !== id)]);
    await this.run(this.admin.electLeaders("preferred", [PARTITION]));
    await this.leads(id);
  }

  leads(id: number): Promise<void> {
    const isKnown = (): boolean =>
      this.replicas.every(({ leaderId, role }) => leaderId === id && role !== "elected");
    return this.until(`${id} leads`, () => this.replica(id, TOPIC) !== undefined && isKnown());
  }

  async stop(id: number): Promise<void> {
    this.machine(id).stop();
    await this.until(`node ${id} has stopped`, () => !this.machine(id).hasProcess);
  }

  /** Restarts a broker with an empty disk. */
  async wipe(id: number): Promise<void> {
    await this.stop(id);
    restore(this.machine(id).disk, "/data", []);
    await this.start(id);
    // An empty only replica waits for an operator.
    if (this.replica(id, TOPIC)?.image?.replicas.length !== 1) return;
    await this.run(this.admin.electLeaders("unclean", "all"));
  }
}
