// A simulated clock and disk, and partitions on it: what tests of the data plane stand on.

import { nodeId, seededRandom, type Uuid } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { type OpenContext, openLog, type PartitionLog } from "@odradek/log";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { testJournal } from "@odradek/log/testing/journal";
import { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { configOf, type FsyncPolicy, topicConfig } from "@odradek/metadata/configs/mod";
import { Batch, readBatches } from "@odradek/protocol/records/batch";
import { type BatchOptions, buildBatch, type RecordDraft } from "@odradek/protocol/records/builder";
import { readRecords } from "@odradek/protocol/records/record";
import { ReplicaFeatures } from "../replica/feature.ts";
import { Replica, type ReplicaContext } from "../replica/replica.ts";
import { Traffic } from "../replica/traffic.ts";
import type { ReplicaCluster } from "../replica/isr/replica_cluster.ts";
import { TopicConfigs } from "../partitions/topic_configs.ts";
import { appendFromClient } from "../replica/writing/append.ts";
import type { Appending } from "../replica/writing/appended.ts";
import { logDirectory } from "./directories.ts";
import { type PartitionSketch, partitionImage, testUuid } from "./images.ts";

export interface World {
  readonly clock: SimulatedClock;
  readonly disk: SimulatedDisk;
  readonly context: OpenContext;
  /** Lets time pass until it has settled. */
  settle<T>(promise: PromiseLike<T> | T): Promise<T>;
}

export function simulatedWorld(seed = 1): World {
  const clock = new SimulatedClock();
  const disk = new SimulatedDisk({ clock, random: seededRandom(seed) });
  const files = disk.mount();
  return {
    clock,
    disk,
    context: { files, clock, jobs: inlineJobs(files, clock) },
    settle: (promise) => clock.runFor(Promise.resolve(promise)),
  };
}

export type TopicSettings = Readonly<Record<string, string>>;

/** What a topic with these settings is to the data plane. */
export function settingsOf(settings: TopicSettings = {}) {
  return topicConfig(new Map(Object.entries(settings)), configOf({}));
}

export interface LogDraft {
  readonly directory?: string;
  readonly settings?: TopicSettings;
  /** Default: "kafka". */
  readonly fsync?: FsyncPolicy;
}

export async function openTestLog(world: World, draft: LogDraft = {}): Promise<PartitionLog> {
  const config = settingsOf(draft.settings);
  const journal = draft.fsync?.kind === "always" ? testJournal(world.context) : undefined;
  return await world.settle(openLog({
    directory: draft.directory ?? "/data/t-0",
    config: new TopicConfigs({ config: () => configOf({}), random: seededRandom(1) }).logOf(config),
    wasClean: false,
    recoveryPoint: 0,
    logStartOffset: 0,
  }, { ...world.context, journalOf: journal && (() => journal) }));
}

export interface PartitionWish extends LogDraft {
  readonly topic?: string;
  readonly topicId?: Uuid;
  readonly partition?: number;
  /** Node 1 leads, and is the only replica, if absent. Null: nothing is known yet. */
  readonly image?: PartitionSketch | null;
  readonly highWatermark?: number;
  readonly failed?: ReplicaContext["failed"];
  readonly cluster?: ReplicaCluster;
  readonly features?: ReplicaFeatures;
  readonly conversionMemory?: ReplicaContext["conversionMemory"];
}

/** A partition of node 1. */
export async function openPartition(world: World, wish: PartitionWish = {}): Promise<Replica> {
  const { topic = "t", partition = 0, image = {} } = wish;
  const directory = wish.directory ?? `/data/${topic}-${partition}`;
  const made = new Replica({
    topic,
    topicId: wish.topicId ?? testUuid(1),
    partition,
    directory: logDirectory("/data"),
    log: await openTestLog(world, { ...wish, directory }),
    config: settingsOf(wish.settings),
    highWatermark: wish.highWatermark ?? 0,
    traffic: new Traffic(),
    context: {
      nodeId: nodeId(1),
      failed: wish.failed ?? (() => undefined),
      clock: world.clock,
      cluster: wish.cluster,
      conversionMemory: wish.conversionMemory,
      features: wish.features ?? new ReplicaFeatures(),
    },
  });
  if (image !== null) made.follow(partitionImage({ partition, ...image }));
  return made;
}

/** Appends a client's batch with a write of its own. */
export function appendTo(replica: Replica, batch: Batch, acks: number): Appending {
  const options = { acks, turn: undefined, isGuarded: false, rejected: undefined };
  return appendFromClient(replica, batch, options) as Appending;
}

/** Other brokers, all well, to a leader among them. */
export function wellCluster(more: Partial<ReplicaCluster> = {}): ReplicaCluster {
  return {
    brokerEpoch: () => 1,
    lagMsMax: () => 30_000,
    isEligible: () => true,
    isPast: () => false,
    isNear: () => false,
    inSyncDiffers: () => undefined,
    readersCame: () => undefined,
    ...more,
  };
}

/** A producer's batch of these values. */
export function batchOf(
  values: readonly (string | RecordDraft)[],
  options: BatchOptions = {},
): Batch {
  const records = values.map((value) => typeof value === "string" ? { value: text(value) } : value);
  return new Batch(buildBatch(records, options));
}

export function text(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}

/** The end of a producer's transaction, as its coordinator has leaders write it. */
export function markerOf(
  producerId: number,
  end: "commit" | "abort",
  options: BatchOptions = {},
): Batch {
  const key = Uint8Array.of(0, 0, 0, end === "commit" ? 1 : 0);
  // Version and coordinator epoch.
  const value = Uint8Array.of(0, 0, 0, 0, 0, 0);
  const header = { producerId, producerEpoch: 0, isTransactional: true, isControl: true };
  return batchOf([{ key, value }], { ...header, ...options });
}

/** Lists a directory. The random part of a doomed replica's name is `<hex>`. */
export async function namesIn({ context, settle }: World, path = "/data"): Promise<string[]> {
  const entries = await settle(context.files.list(path));
  return (entries ?? []).map(({ name }) => name.replace(/[0-9a-f]{32}/, "<hex>"));
}

/** The values of the records that a reader gets from `offset` on, and where they lie. */
export async function valuesIn(
  world: World,
  log: PartitionLog,
  offset = log.localStartOffset,
): Promise<string[]> {
  const values: string[] = [];
  let next = offset;
  while (next < log.endOffset) {
    const request = { offset: next, upTo: log.endOffset, bytesMax: 1 << 20, minOneBatch: true };
    const { lease } = await world.settle(log.read(request));
    for (const batch of readBatches(lease?.bytes ?? new Uint8Array(0))) {
      for (const record of readRecords(batch)) {
        if (record.offset >= offset) {
          values.push(new TextDecoder().decode(record.value ?? undefined));
        }
      }
      next = batch.nextOffset;
    }
    lease?.release();
  }
  return values;
}
