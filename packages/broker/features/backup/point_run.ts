// One coordinator's attempt to take a point. Whatever refers to other data is read before that
// data: group offsets before records, and records before their schemas.

import { assert, type Uuid } from "@odradek/base";
import {
  type ClusterImage,
  storedTopicConfigs,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import { applyRecord } from "@odradek/metadata/apply";
import { encodeBackupImage } from "@odradek/metadata/backup/image";
import { inheritedOfTopic } from "@odradek/metadata/configs/topic_config";
import { copySourceOf } from "@odradek/metadata/copies";
import { isInternalTopicName } from "@odradek/metadata/topic_names";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import type {
  BackedUpGroup,
  BackedUpPartition,
  BackedUpTopic,
  BackupPoint,
  CatalogEntry,
  ObjectRef,
  PendingPoint,
} from "@odradek/protocol/schemas/backup";
import { sealSecrets } from "@odradek/tiered/backup/secrets";
import { Slices } from "../../calls/slices.ts";
import { GROUPS } from "../../groups/coordinator_kind.ts";
import { TRANSACTIONS } from "../../transactions/coordinator_kind.ts";
import { type BackupContext, callStore } from "./context.ts";
import { LeaderPolls, type LeaderTask } from "./leader_polls.ts";

/** Other defaults in the restored cluster would delete, reject or restamp records. */
const INHERITED_KEYS = [
  "cleanup.policy",
  "retention.ms",
  "retention.bytes",
  "delete.retention.ms",
  "min.compaction.lag.ms",
  "max.message.bytes",
  "message.timestamp.type",
];

export class PointRun {
  readonly progress = { partitionCount: 0, completedPartitions: 0, uploadedBytes: 0 };
  readonly polls: LeaderPolls;
  readonly #context: BackupContext;
  readonly #pending: PendingPoint;
  readonly #signal: AbortSignal;
  readonly #uploaded = new Map<Uuid, BackedUpPartition[]>();
  #previous: ReadonlyMap<string, readonly (ObjectRef | null)[]> = new Map();

  constructor(context: BackupContext, pending: PendingPoint, signal: AbortSignal) {
    this.#context = context;
    this.#pending = pending;
    this.#signal = signal;
    this.polls = new LeaderPolls(context, pending.id, signal);
  }

  /** Writes all objects of the point. It rejects only if the signal aborts. */
  async take(): Promise<CatalogEntry> {
    const context = this.#context;
    const { id, previous } = this.#pending;
    // After a rollback of the catalog, a second attempt would replace a complete point.
    const written = await this.polls.retry(() => callStore(context, "findPoint", id));
    if (written !== undefined) return written;
    if (previous !== null) {
      this.#previous = await this.polls.retry(() => callStore(context, "manifestsOf", previous));
    }
    const before = await this.#awaitMarkers();
    const groups = await this.#readGroups(before);
    // A transaction whose offsets were read may still lack the markers for its records.
    const image = await this.#awaitMarkers();
    const all = [...image.topics.values()].filter(({ name }) => !isInternalTopicName(name));
    const wanted = all.filter(({ name }) => !isBeingRestored(image, name));
    this.progress.completedPartitions = 0;
    this.progress.partitionCount = sum(wanted, ({ partitions }) => partitions.length);
    await this.#upload(wanted.filter(({ name }) => name !== SCHEMAS_TOPIC));
    const schemasId = (await this.polls.syncMetadata()).topicIds.get(SCHEMAS_TOPIC);
    // The first schema was registered during the uploads. The next attempt continues from them.
    if (schemasId !== image.topicIds.get(SCHEMAS_TOPIC)) return await this.take();
    await this.#upload(wanted.filter(({ name }) => name === SCHEMAS_TOPIC));
    const topics = wanted.flatMap((topic) => this.#backedUp(image, topic) ?? []);
    const ids = new Set<Uuid | undefined>(topics.map(({ topicId }) => topicId));
    const skippedTopics = all.filter(({ id }) => !ids.has(id)).map(({ name }) => name);
    for (const name of skippedTopics) {
      const cause = isBeingRestored(image, name) ? "its restore is incomplete" : "it was deleted";
      context.logger.warn(`Backup ${id} omits topic ${name}: ${cause}`);
    }
    const point: BackupPoint = {
      clusterId: context.clusterId,
      summary: this.#summaryOf(topics, skippedTopics.length),
      topics,
      skippedTopics,
      // Offsets must not apply to a topic that was created again since they were read.
      groups: withOffsetsOf(groups, (topic) => ids.has(before.topicIds.get(topic))),
      ...(await this.#encodeMetadata(image, ids)),
    };
    const write = () =>
      callStore(context, "writePoint", { point, brokerEpoch: context.brokerEpoch() });
    return { ...point.summary, object: await this.polls.retry(write) };
  }

  /**
   * A commit is acknowledged before its markers are written, and a restore aborts a transaction
   * without one. Returns an image with the leaders that have committed those markers.
   */
  async #awaitMarkers(): Promise<ClusterImage> {
    const topic = topicNamed(await this.polls.syncMetadata(), TRANSACTIONS.topic.name);
    const tasks = this.#tasksOf(topic, () => {
      let awaited: Set<string> | undefined;
      return ({ committing }) => {
        if (committing === null) return false;
        awaited = new Set(committing.filter((one) => awaited?.has(one) ?? true));
        const [first] = awaited;
        if (first === undefined) return true;
        throw new Refusal("CONCURRENT_TRANSACTIONS", `Waiting for the commit markers of ${first}`);
      };
    });
    await this.polls.complete(tasks);
    return await this.polls.syncMetadata();
  }

  async #readGroups(image: ClusterImage): Promise<BackedUpGroup[]> {
    const byPartition: (readonly BackedUpGroup[])[] = [];
    const tasks = this.#tasksOf(topicNamed(image, GROUPS.topic.name), (partition) => (result) => {
      if (result.groups !== null) byPartition[partition] = result.groups;
      return result.groups !== null;
    });
    await this.polls.complete(tasks);
    return byPartition.flat();
  }

  #upload(topics: readonly TopicImage[]): Promise<void> {
    const tasks = topics.flatMap((topic) => {
      const partitions: BackedUpPartition[] = [];
      this.#uploaded.set(topic.id, partitions);
      return this.#tasksOf(topic, (partition) => ({ log, uploadedBytes }) => {
        this.progress.uploadedBytes += uploadedBytes;
        if (log === null) return false;
        partitions[partition] = log;
        this.progress.completedPartitions++;
        return true;
      });
    });
    return this.polls.complete(tasks);
  }

  #tasksOf(
    topic: TopicImage | undefined,
    acceptorOf: (partition: number) => LeaderTask["accept"],
  ): LeaderTask[] {
    if (topic === undefined) return [];
    return topic.partitions.map(({ partition }) => ({
      topic: topic.name,
      topicId: topic.id,
      partition,
      previous: this.#previous.get(topic.id)?.[partition] ?? null,
      accept: acceptorOf(partition),
    }));
  }

  /** Undefined if the topic was deleted before all its partitions were uploaded. */
  #backedUp(image: ClusterImage, topic: TopicImage): BackedUpTopic | undefined {
    const partitions = this.#uploaded.get(topic.id) ?? [];
    if (topic.partitions.some((_, i) => partitions[i] === undefined)) return undefined;
    const stored = storedTopicConfigs(image, topic.name);
    const inheritedConfigs = INHERITED_KEYS.flatMap((name) => {
      const value = stored?.has(name) ? null : inheritedOfTopic(name, this.#context.config());
      return value === null ? [] : [{ name, value }];
    });
    return { name: topic.name, topicId: topic.id, inheritedConfigs, partitions };
  }

  #summaryOf(topics: readonly BackedUpTopic[], skippedTopicCount: number): BackupPoint["summary"] {
    const partitions = topics.flatMap((topic) => topic.partitions);
    return {
      id: this.#pending.id,
      startedMs: this.#pending.startedMs,
      completedMs: Math.floor(this.#context.clock.now()),
      topicCount: topics.length,
      skippedTopicCount,
      isDamaged: false,
      partitionCount: partitions.length,
      shortenedPartitions: partitions.filter(({ missedOffsets }) => missedOffsets > 0).length,
      sizeBytes: sum(partitions, ({ sizeBytes }) => sizeBytes),
      uploadedBytes: sum(partitions, ({ uploadedBytes }) => uploadedBytes),
    };
  }

  async #encodeMetadata(image: ClusterImage, topicIds: ReadonlySet<Uuid | undefined>) {
    const { metadata, config, clock, random } = this.#context;
    // The uploads have batches of producers that are newer than the image.
    let stored = { ...image, nextProducerId: metadata.newest.nextProducerId };
    for (const { id: topicId } of image.topics.values()) {
      if (topicIds.has(topicId)) continue;
      stored = applyRecord(stored, { type: "RemoveTopicRecord", version: 0, topicId });
    }
    const encoded = await new Slices(clock, this.#signal).run(encodeBackupImage(stored));
    const secret = config().value("odradek.backup.secret");
    assert(secret !== null, "A broker with backups has a secret");
    return { metadata: encoded.metadata, sealedSecrets: sealSecrets(encoded, secret, random) };
  }
}

function isBeingRestored(image: ClusterImage, topic: string): boolean {
  return copySourceOf(storedTopicConfigs(image, topic)) !== undefined;
}

function withOffsetsOf(groups: readonly BackedUpGroup[], isKept: (topic: string) => boolean) {
  return groups
    .map((group) => ({ ...group, offsets: group.offsets.filter(({ topic }) => isKept(topic)) }))
    .filter(({ offsets }) => offsets.length > 0);
}

function sum<Item>(items: readonly Item[], amountOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + amountOf(item), 0);
}
