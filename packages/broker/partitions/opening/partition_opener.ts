// Opens a replica that the metadata assigns to this broker: chooses its log directory, opens or
// creates the log there, and adds the partition to the table. Called by `reconciler.ts`.

import { assert, Bug, Fault, reason } from "@odradek/base";
import { offsetsKey, partitionDirectoryName, PartitionLog, resumedState } from "@odradek/log";
import {
  type ClusterImage,
  hasDirectories,
  isElectable,
  type PartitionImage,
  type TopicImage,
} from "@odradek/metadata";
import type { TopicConfig } from "@odradek/metadata/configs/mod";
import {
  forgetFound,
  isOffline,
  type LogDirectory,
  takeOffline,
} from "../../directories/log_directories.ts";
import { judgeReplica, NO_HISTORY } from "../../directories/recovery_table.ts";
import { Replica, type ReplicaContext } from "../../replica/replica.ts";
import type { OfflineReplicas } from "../offline/offline_replicas.ts";
import type { PartitionTable } from "../partition_table.ts";
import type { PartitionsOptions } from "../partitions_options.ts";
import type { TopicConfigs } from "../topic_configs.ts";
import type { PartitionHandover } from "./handover.ts";
import { closeForReopening } from "./reopening.ts";
import { checkpointLowering, openReplicaLog, type ReplicaDisk } from "./replica_log.ts";

export interface OpenerParts {
  readonly table: PartitionTable;
  readonly configs: TopicConfigs;
  readonly disk: ReplicaDisk;
  readonly offline: OfflineReplicas;
  /** Returns the newest metadata, which may change while a replica is being opened. */
  readonly image: () => ClusterImage;
  readonly failed: ReplicaContext["failed"];
}

export interface AssignedReplica {
  readonly cluster: ClusterImage;
  readonly topic: TopicImage;
  readonly image: PartitionImage;
  /** The broker has just started, so the replica may have files from before. */
  readonly isFromBefore: boolean;
  /** Many replicas are opened now, so other threads help. */
  readonly isOneOfMany: boolean;
  /** The log directory of an earlier attempt, which may have left files there. */
  readonly directory?: LogDirectory | undefined;
}

export class PartitionOpener {
  readonly #options: PartitionsOptions;
  readonly #parts: OpenerParts;
  readonly #context: ReplicaContext;

  constructor(options: PartitionsOptions, parts: OpenerParts) {
    this.#options = options;
    this.#parts = parts;
    const { nodeId, context, cluster, audit, features, conversionMemory } = options;
    const { failed } = parts;
    const { clock } = context;
    this.#context = { nodeId, failed, clock, cluster, audit, features, conversionMemory };
  }

  /**
   * Opens a replica, or reopens one that is no longer used. If that fails, requests for the replica
   * are rejected, and `OfflineReplicas` withdraws it and retries.
   */
  async open(replica: AssignedReplica): Promise<void> {
    const {
      topic,
      image: { partition },
      cluster,
      isFromBefore,
    } = replica;
    const { directories, warn } = this.#options;
    const { table, configs, offline } = this.#parts;
    const ref = { topicId: topic.id, partition };
    const name = partitionDirectoryName({ topic: topic.name, partition });
    const isNew = !isFromBefore && !table.isUnusable(ref);
    table.markUnusable(ref);
    // The replica may be in a directory that is offline. A new, empty log would hide its records.
    if (!isNew && replica.directory === undefined && directories.mayHide(name)) return;
    const directory = replica.directory ?? this.#placeOf(replica, name);
    const config = configs.of(cluster, topic.name);
    if (isOffline(directory)) return;
    try {
      const previous = table.get(topic.id, partition);
      const log = await (previous === undefined
        ? this.#openLog(replica, { directory, config })
        : this.#reopenLog(replica, previous, config));
      const newest = this.#newest(replica);
      const current = configs.of(newest.cluster, topic.name);
      if (current !== config) void log.configure(configs.logOf(current));
      this.#enter(newest, { directory, config: current, log });
    } catch (error) {
      if (error instanceof Bug) throw error;
      if (!offline.openFailed({ ...ref, topic: topic.name, directory }, reason(error))) return;
      warn(`Cannot open partition ${name} in "${directory.path}": ${reason(error)}`, error);
    }
  }

  /** Continues a replica that another reactor has released at the same metadata offset. */
  adopt(handover: PartitionHandover): void {
    const { topicId, partition, directoryId, replica, log } = handover;
    const { directories, context, features } = this.#options;
    const { table, configs, disk } = this.#parts;
    const cluster = this.#parts.image();
    const topic = cluster.topics.get(topicId);
    const directory = directories.all.find(({ id }) => id === directoryId);
    const isKnown = topic !== undefined && directory !== undefined;
    assert(isKnown && table.get(topicId, partition) === undefined, "A replica has one owner", {
      topicId,
      partition,
    });
    const config = configs.of(cluster, topic.name);
    const key = offsetsKey(topic.name, partition);
    const lowerCheckpoints = checkpointLowering(disk.forget, directoryId, key);
    const { files, clock, journalOf } = context;
    const logOptions = { config: configs.logOf(config), lowerCheckpoints, journalOf };
    const owned = table.topic(topic);
    const adopted = new Replica({
      topic: topic.name,
      topicId,
      partition,
      directory,
      config,
      log: new PartitionLog(resumedState(log, logOptions, files), files, clock),
      highWatermark: replica.highWatermark,
      traffic: owned.traffic,
      context: this.#context,
    });
    table.add(adopted, owned);
    adopted.resume(replica);
    features.adopt(adopted, handover.features);
  }

  /** Returns the replica with the newest metadata, unless that has removed it. */
  #newest(replica: AssignedReplica): AssignedReplica {
    const cluster = this.#parts.image();
    const topic = cluster.topics.get(replica.topic.id);
    const image = topic?.partitions[replica.image.partition];
    if (topic === undefined || image?.replicas.includes(this.#options.nodeId) !== true) {
      return replica;
    }
    return { ...replica, cluster, topic, image };
  }

  async #reopenLog(
    replica: AssignedReplica,
    previous: Replica,
    config: TopicConfig,
  ): Promise<PartitionLog> {
    const { nodeId, context, lostRecords } = this.#options;
    const found = await closeForReopening(previous, context.files);
    const judge: ReplicaDisk["judge"] = async (_, log) => {
      // A follower's high watermark lags, so any record that it has confirmed may be committed.
      const { endOffset: committedOffset } = previous.log;
      const judgement = judgeReplica({ ...NO_HISTORY, log, committedOffset });
      const isReplaceable = !isElectable(this.#newest(replica).image, nodeId);
      if (judgement.verdict === "complete" || isReplaceable) return judgement;
      await lostRecords?.(previous);
      takeOffline(previous.directory);
      const loss = `recovery kept only the records below offset ${judgement.keepOffset ?? 0}`;
      throw new Fault("disk", `${loss}, so the log directory is offline until the next start`);
    };
    const disk = { ...this.#parts.disk, judge };
    const log = await this.#openLog(replica, { directory: found, config }, disk);
    // A truncation may have failed before it had lowered the checkpoint files.
    const key = offsetsKey(previous.topic, previous.partition);
    await disk.forget({ directory: found.id, key, above: log.endOffset });
    return log;
  }

  #placeOf({ cluster, image }: AssignedReplica, name: string): LogDirectory {
    const { nodeId, directories } = this.#options;
    const cordoned = cluster.brokers.get(nodeId)?.cordonedDirectories ?? [];
    return directories.placeOf(name, this.#assignedTo(image), cordoned);
  }

  /** Returns the id of the log directory that the metadata names for the replica. */
  #assignedTo({ directories, replicas }: PartitionImage) {
    return directories[replicas.indexOf(this.#options.nodeId)];
  }

  async #openLog(
    { topic, image, isOneOfMany, isFromBefore }: AssignedReplica,
    { directory, config }: Pick<Replica, "directory" | "config">,
    disk: ReplicaDisk = this.#parts.disk,
  ): Promise<PartitionLog> {
    const { configs } = this.#parts;
    const { partition } = image;
    const name = partitionDirectoryName({ topic: topic.name, partition });
    // The first image did not assign this directory, so the main thread takes it for a stray.
    if (!isFromBefore && directory.replicas.has(name)) {
      const key = offsetsKey(topic.name, partition);
      await disk.forget({ directory: directory.id, key, isClaimOnly: true });
    }
    const log = await openReplicaLog(
      { topic, partition, directory, config: configs.logOf(config), isOneOfMany },
      disk,
    );
    // A node that was killed may have written records that are not synced yet. From here on the end
    // of the log tells other brokers what this replica has.
    const isBehind = log.recoveryPoint < log.endOffset;
    if (isBehind && log.hasFlushPolicy) await log.flush();
    return log;
  }

  /**
   * Adds the opened partition to the table. Must not wait in between, because partitions of a topic
   * that are opened at the same time share one entry there.
   */
  #enter(
    { cluster, topic, image }: AssignedReplica,
    opened: Pick<Replica, "directory" | "config" | "log">,
  ): void {
    const { features, placed } = this.#options;
    const { table, offline } = this.#parts;
    const { directory } = opened;
    const { partition } = image;
    const key = offsetsKey(topic.name, partition);
    const owned = table.topic(topic);
    const added = new Replica({
      ...opened,
      topic: topic.name,
      topicId: topic.id,
      partition,
      highWatermark:
        table.get(topic.id, partition)?.highWatermark ??
        directory.checkpoints.highWatermarks.get(key) ??
        0,
      traffic: owned.traffic,
      context: this.#context,
    });
    features.opened(added, image);
    forgetFound(directory, added);
    table.add(added, owned);
    added.follow(image);
    offline.opened(added);
    offline.follow(added, image);
    if (hasDirectories(cluster) && this.#assignedTo(image) !== directory.id) {
      placed?.(added, directory.id);
    }
  }
}
