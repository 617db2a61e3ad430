// One coordinator's attempt to take a point. Whatever refers to other data is read before that
// data: group offsets before records, and records before their schemas. Between the first two lies
// the cut, which decides the transactions that a restore commits.

import { assert, idKeyOf, type PartitionRef, sleep, type Uuid } from "@odradek/base";
import {
  type ClusterImage,
  storedTopicConfigs,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import { applyRecord } from "@odradek/metadata/apply";
import { encodeBackupImage } from "@odradek/metadata/backup/image";
import { isPaused, PAUSED_TOPICS_KEY } from "@odradek/metadata/guards/paused_topics";
import { matchesAny } from "@odradek/metadata/configs/key_pattern";
import { inheritedOfTopic } from "@odradek/metadata/configs/topic_config";
import { isInternalTopicName } from "@odradek/metadata/topic_names";
import { CUT_STEPS } from "@odradek/protocol/messages/odradek/backup";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import type {
  BackedUpGroup,
  BackedUpPartition,
  BackedUpTopic,
  BackupPoint,
  CatalogEntry,
  PendingPoint,
  PointException,
} from "@odradek/protocol/schemas/backup";
import type { PreviousPartition } from "@odradek/tiered/backup/contract";
import { catalogEntryOf } from "@odradek/tiered/backup/format";
import { sealSecrets } from "@odradek/tiered/backup/secrets";
import { Slices } from "../../calls/slices.ts";
import { GROUPS } from "../../groups/coordinator_kind.ts";
import { backoffMs } from "../tiering/context.ts";
import { type BackupContext, callStore } from "./context.ts";
import { isBeingRestored } from "./holds.ts";
import { LeaderPolls, type LeaderTask } from "./leader_polls.ts";
import { emptyLogAt } from "./log_upload.ts";
import { TransactionCut } from "./transaction_cut.ts";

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

const PROBLEM_LENGTH_MAX = 1000;

const isSchemas = ({ name }: TopicImage): boolean => name === SCHEMAS_TOPIC;
const isNotSchemas = (topic: TopicImage): boolean => !isSchemas(topic);

export interface PlannedPoint extends PendingPoint {
  /** The partitions that must not continue the previous point, since they are damaged there. */
  readonly suspects: readonly PartitionRef[];
}

export class PointRun {
  readonly progress = { partitionCount: 0, completedPartitions: 0, uploadedBytes: 0 };
  readonly polls: LeaderPolls;
  readonly #context: BackupContext;
  readonly #pending: PlannedPoint;
  readonly #signal: AbortSignal;
  readonly #uploaded = new Map<Uuid, BackedUpPartition[]>();
  readonly #exceptions = new Map<string, PointException>();
  readonly #replaced = new Set<Uuid>();
  readonly #suspects: ReadonlySet<string>;
  #previous: ReadonlyMap<string, readonly PreviousPartition[]> = new Map();

  constructor(context: BackupContext, pending: PlannedPoint, signal: AbortSignal) {
    this.#context = context;
    this.#pending = pending;
    this.#signal = signal;
    this.#suspects = new Set(pending.suspects.map(idKeyOf));
    this.polls = new LeaderPolls(context, pending.id, signal);
  }

  /** Whether the listing lacks objects of the previous point. */
  get isPreviousDamaged(): boolean {
    const isDamaged = ({ log, isListed }: PreviousPartition) => log.manifest !== null && !isListed;
    return this.#previous.values().some((partitions) => partitions.some(isDamaged));
  }

  /** Writes all objects of the point. It rejects only if the signal aborts. */
  async take(): Promise<CatalogEntry> {
    const context = this.#context;
    const { id, previous } = this.#pending;
    // After a rollback of the catalog, a second attempt would replace a complete point.
    const written = await this.polls.retry(() => callStore(context, "findPoint", id));
    if (written !== undefined) return written;
    if (previous !== null) {
      this.#previous = await this.polls.retry(() => callStore(context, "partitionsOf", previous));
    }
    for (let attempts = 0; ; attempts++) {
      const point = await this.#attempt();
      if (typeof point !== "string") {
        const write = () =>
          callStore(context, "writePoint", { point, brokerEpoch: context.brokerEpoch() });
        return catalogEntryOf(point, await this.polls.retry(write));
      }
      context.logger.info(`Backup ${id} starts again, and keeps its uploads: ${point}`);
      await sleep(context.clock, backoffMs(attempts), this.#signal);
    }
  }

  /** Returns the point, or why its parts are inconsistent. */
  async #attempt(): Promise<BackupPoint | string> {
    const context = this.#context;
    const { id } = this.#pending;
    this.#exceptions.clear();
    const patterns = context.config().value("odradek.backup.exclude.topics");
    const cut = new TransactionCut({
      polls: this.polls,
      tasksOf: (topic, acceptorOf) => this.#tasksOf(topic, acceptorOf),
      topicsOf: (image) => selectTopics(image, patterns).wanted,
    });
    const before = await cut.begin();
    const groups = await this.#readGroups(before);
    const image = await cut.take();
    if (cut.problem !== undefined) return cut.problem;
    const { all, excluded, wanted } = selectTopics(image, patterns);
    this.progress.completedPartitions = 0;
    this.progress.partitionCount = sum(wanted, ({ partitions }) => partitions.length);
    await this.#upload(wanted.filter(isNotSchemas), cut);
    const latest = await this.polls.syncMetadata();
    if (latest.topicIds.get(SCHEMAS_TOPIC) !== image.topicIds.get(SCHEMAS_TOPIC)) {
      return "the first schema was registered";
    }
    await this.#upload(wanted.filter(isSchemas), cut);
    const transactionCut = cut.finish(latest);
    if (cut.problem !== undefined) return cut.problem;
    if (transactionCut === null) {
      const remedy = "upgrade all brokers, and take another point";
      context.logger.warn(`A restore of backup ${id} may have parts of transactions: ${remedy}`);
    }
    const topics = wanted.flatMap((topic) => this.#backedUp(image, topic) ?? []);
    const ids = new Set<Uuid | undefined>(topics.map(({ topicId }) => topicId));
    const skippedTopics = all.filter(({ id }) => !ids.has(id)).map(({ name }) => name);
    for (const name of skippedTopics) {
      const cause = isBeingRestored(image, name) ? "its restore is incomplete" : "it was deleted";
      context.logger.warn(`Backup ${id} omits topic ${name}: ${cause}`);
    }
    const skipped = new Set(skippedTopics);
    const exceptions = [...this.#exceptions.values()].filter(({ topic }) => !skipped.has(topic));
    const counts = { skippedTopicCount: skipped.size, exceptionCount: exceptions.length };
    const savedTopicIds = topics
      .filter(({ topicId }) => this.#replaced.has(topicId))
      .filter(({ partitions }) => partitions.every(({ problem }) => problem === null))
      .map(({ topicId }) => topicId);
    return {
      clusterId: context.clusterId,
      summary: { ...this.#summaryOf(topics), ...counts, savedTopicIds },
      exceptions,
      excludedTopics: excluded.map(({ name }) => name),
      topics,
      skippedTopics,
      transactionCut,
      // Offsets must not apply to a topic that was created again since they were read.
      groups: withOffsetsOf(cut.withOffsets(groups), (topic) =>
        ids.has(before.topicIds.get(topic)),
      ),
      ...(await this.#encodeMetadata(image, ids)),
    };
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

  #upload(topics: readonly TopicImage[], cut: TransactionCut): Promise<void> {
    const tasks = topics.flatMap((topic) => {
      const partitions: BackedUpPartition[] = [];
      this.#uploaded.set(topic.id, partitions);
      const finish = (partition: number, log: BackedUpPartition): void => {
        partitions[partition] = log;
        this.progress.completedPartitions++;
        if (log.problem !== null) this.#noteException(topic.name, partition, log.problem);
      };
      const own = this.#tasksOf(topic, (partition) => (result) => {
        const { log, uploadedBytes } = result;
        this.progress.uploadedBytes += uploadedBytes;
        if (log === null) return false;
        finish(partition, { ...log, cutRange: cut.rangeOf(topic, partition, result) });
        return true;
      });
      return own.map((task) => ({
        ...task,
        beforeCut: cut.positionBefore(task),
        giveUp: (problem: string) => finish(task.partition, this.#unread(task, problem)),
      }));
    });
    return this.polls.complete(tasks);
  }

  #tasksOf(
    topic: TopicImage | undefined,
    acceptorOf: (partition: number) => LeaderTask["accept"],
  ): LeaderTask[] {
    if (topic === undefined) return [];
    const { config, clock } = this.#context;
    // This point will have the only copy of the topic, so it must not inherit unnoticed damage.
    const isReplaced = isPaused(config().value(PAUSED_TOPICS_KEY) ?? [], topic.id, clock.now());
    if (isReplaced) this.#replaced.add(topic.id);
    return topic.partitions.map(({ partition }) => {
      const ref = { topicId: topic.id, partition };
      const isSuspect = isReplaced || this.#suspects.has(idKeyOf(ref));
      const previous = isSuspect ? undefined : this.#previous.get(topic.id)?.[partition];
      return {
        ...ref,
        topic: topic.name,
        previous: previous?.log.manifest ?? null,
        previousLog: previous?.log ?? null,
        isPreviousListed: previous?.isListed ?? false,
        step: CUT_STEPS.none,
        beforeCut: null,
        accept: acceptorOf(partition),
        giveUp: (problem) => this.#noteException(topic.name, partition, problem),
      };
    });
  }

  /**
   * A partition whose leader has not compared it with the previous point. It keeps those records,
   * so that the next point need not upload them again, but they may be of another history.
   */
  #unread({ previousLog, isPreviousListed }: LeaderTask, cause: string): BackedUpPartition {
    const unread = { uploadedBytes: 0, missedOffsets: 0, cutRange: null };
    if (previousLog !== null && isPreviousListed) {
      const problem =
        "It has only the records of an earlier point, which a restore omits without " +
        `--allow-unconfirmed. ${cause}`;
      return { ...previousLog, ...unread, problem, isUnconfirmed: true };
    }
    const empty = { leaderEpoch: 0, openTransactions: [], firstPointId: this.#pending.id };
    const problem = `It has no records. ${cause}`;
    return { ...emptyLogAt(0), ...empty, ...unread, problem, isUnconfirmed: false };
  }

  #noteException(topic: string, partition: number, cause: string): void {
    const problem = cause.slice(0, PROBLEM_LENGTH_MAX);
    this.#exceptions.set(`${topic}-${partition}`, { topic, partition, problem });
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

  #summaryOf(topics: readonly BackedUpTopic[]) {
    const partitions = topics.flatMap((topic) => topic.partitions);
    return {
      id: this.#pending.id,
      startedMs: this.#pending.startedMs,
      completedMs: Math.floor(this.#context.clock.now()),
      topicCount: topics.length,
      isDamaged: false,
      isHeld: false,
      holders: [],
      verifiedMs: 0,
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

function selectTopics(image: ClusterImage, excludedPatterns: readonly string[]) {
  const { all = [], excluded = [] } = Object.groupBy(
    [...image.topics.values()].filter(({ name }) => !isInternalTopicName(name)),
    ({ name }) =>
      name !== SCHEMAS_TOPIC && matchesAny(excludedPatterns, name) ? "excluded" : "all",
  );
  return { all, excluded, wanted: all.filter(({ name }) => !isBeingRestored(image, name)) };
}

function withOffsetsOf(groups: readonly BackedUpGroup[], isKept: (topic: string) => boolean) {
  return groups
    .map((group) => ({ ...group, offsets: group.offsets.filter(({ topic }) => isKept(topic)) }))
    .filter(({ offsets }) => offsets.length > 0);
}

function sum<Item>(items: readonly Item[], amountOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + amountOf(item), 0);
}
