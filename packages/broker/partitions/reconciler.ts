// Makes the partitions of a reactor follow the metadata: opens new replicas, tells the others who
// leads, configures them, and drops those that were deleted or moved away. `Partitions` passes each
// new image to `apply`, one at a time. Several replicas are opened at once.

import { type PartitionRef, reason } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import { type Steps, WorkMeter } from "@odradek/base/steps";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  type Delta,
  deltaSteps,
  hasDirectories,
  type PartitionImage,
  type TopicDelta,
  type TopicImage,
} from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { TurnBudget } from "../calls/turn_budget.ts";
import { countReplicas } from "../directories/log_directories.ts";
import type { Replica, ReplicaContext } from "../replica/replica.ts";
import { OfflineReplicas } from "./offline/offline_replicas.ts";
import type { ReplicaLocation } from "./offline/outage.ts";
import { MAKING_MAX, OPENING_MAX } from "./opening/limits.ts";
import { Bustle } from "./opening/bustle.ts";
import { handOverPartition, type PartitionHandover } from "./opening/handover.ts";
import { PartitionOpener } from "./opening/partition_opener.ts";
import { OpeningProgress } from "./opening/progress.ts";
import type { ReplicaDisk } from "./opening/replica_log.ts";
import type { PartitionTable } from "./partition_table.ts";
import type { PartitionsOptions } from "./partitions_options.ts";
import { deleteReplica, deleteUnopened } from "./closing/replica_deletion.ts";
import { TopicConfigs } from "./topic_configs.ts";

export interface ReconcilerParts {
  readonly table: PartitionTable;
  /** The image that the partitions follow already. */
  readonly image: ClusterImage;
  readonly failed: ReplicaContext["failed"];
}

/** Opens or drops a replica. `isOneOfMany`: there are many such tasks, so other threads help. */
type ReplicaTask = (isOneOfMany: boolean) => Promise<void>;

/** A replica that changes its role takes a whole step of a `WorkMeter`. */
const REPLICA_UNITS = 128;

export class Reconciler {
  readonly offline: OfflineReplicas;
  readonly #options: PartitionsOptions;
  readonly #table: PartitionTable;
  readonly #configs: TopicConfigs;
  readonly #disk: ReplicaDisk;
  readonly #opener: PartitionOpener;
  readonly #bustle: Bustle;
  readonly #budget: TurnBudget;
  /** Counts how often a partition that was open here got this broker as its new leader. */
  leadershipsBegun = 0;
  #image: ClusterImage;
  /** Whether an image was applied before. If so, a replica that is new now has no files yet. */
  #hasBegun = false;
  /** The configuration of the node that the partitions have now. */
  #config: ResolvedConfig;
  /** Resolves when the next owner has the partitions that were released for the current move. */
  #adopted: PromiseWithResolvers<void> | undefined;

  constructor(options: PartitionsOptions, { table, image, failed }: ReconcilerParts) {
    const { context, random, forget, judge, drops } = options;
    this.#options = options;
    this.#table = table;
    this.#image = image;
    this.#config = options.config();
    this.#configs = new TopicConfigs(options);
    this.#bustle = new Bustle(context.clock);
    this.#budget = new TurnBudget(context.clock);
    this.#disk = {
      context,
      random,
      forget,
      judge,
      image: () => this.#image,
      untilDropped: async () => await drops?.untilDropped(this.#image.endOffset),
    };
    const newest = (): ClusterImage => this.#image;
    const open = (replica: ReplicaLocation): Promise<void> => this.#reopen(replica);
    this.offline = new OfflineReplicas(options, { table, image: newest, open });
    this.#opener = new PartitionOpener(options, {
      table,
      image: newest,
      offline: this.offline,
      configs: this.#configs,
      disk: this.#disk,
      failed,
    });
  }

  /** The image that was applied last. */
  get image(): ClusterImage {
    return this.#image;
  }

  /** Resolves when the partitions are as the image says. */
  async apply(image: ClusterImage): Promise<void> {
    const comparing = this.#budget.run(deltaSteps(this.#image, image, this.#concerns));
    const delta = comparing instanceof Promise ? await comparing : comparing;
    // After an upgrade of the cluster the metadata also names log directories.
    const isUpgraded = this.#hasBegun && hasDirectories(image) && !hasDirectories(this.#image);
    this.#image = image;
    if (isUpgraded) this.#table.each((one) => this.#options.placed?.(one, one.directory.id));
    // First, because the old settings must not remove records while other replicas are opened.
    const configured = this.#configure(delta);
    for (const { before, after } of delta.topics) {
      if (before !== undefined && after === undefined) await this.#dropTopic(before);
    }
    this.#options.drops?.dropped(image.endOffset);
    const following = this.#budget.run(this.#followAll(delta.topics));
    await this.#carryOut(following instanceof Promise ? await following : following);
    this.#hasBegun = true;
    await Promise.all(configured);
  }

  /** A deleted topic may have metrics here of replicas that have moved away. */
  readonly #concerns = ({ before, after }: TopicDelta): boolean => {
    const isHere = ({ replicas }: PartitionImage): boolean =>
      replicas.includes(this.#options.nodeId);
    this.#options.stepped?.();
    return (
      after === undefined ||
      after.partitions.some(isHere) ||
      before?.partitions.some(isHere) === true
    );
  };

  /** As `Partitions.release`. After a Fault nothing has changed. */
  release(partition: Replica): PartitionHandover {
    const handover = handOverPartition(partition, this.#options.features);
    this.#table.release(partition);
    partition.leave();
    // The kernel may forget a write error of a file that no reactor has open.
    this.#adopted ??= Promise.withResolvers();
    // Leases stay valid, until a later owner truncates their bytes (`DataFile.truncate`).
    partition.log.abandon(this.#adopted.promise).catch((error: unknown) => {
      this.#options.warn(`Cannot close "${partition.log.directory}": ${reason(error)}`, error);
    });
    return handover;
  }

  /** As `Partitions.closeReleased`. */
  closeReleased(): void {
    this.#adopted?.resolve();
    this.#adopted = undefined;
  }

  /** As `PartitionOpener.adopt`. */
  adopt(handover: PartitionHandover): void {
    this.#opener.adopt(handover);
  }

  async #carryOut(tasks: readonly ReplicaTask[]): Promise<void> {
    const { context, tell = () => undefined, opening } = this.#options;
    const progress = new OpeningProgress(tasks.length, context.clock, tell);
    const areMany = this.#bustle.isWith(tasks.length);
    const atOnce = this.#hasBegun && !areMany ? MAKING_MAX : OPENING_MAX;
    let left = tasks.length;
    const done = (): void => {
      progress.opened();
      opening?.(--left);
      this.#options.stepped?.();
    };
    opening?.(left);
    await runAtMost(
      atOnce,
      tasks.map((task) => () => task(areMany).then(done)),
    );
  }

  /** Updates the open replicas of the topics. Returns tasks that open or drop the others. */
  *#followAll(topics: readonly TopicDelta[]): Steps<ReplicaTask[]> {
    const { nodeId } = this.#options;
    const meter = new WorkMeter();
    const tasks: ReplicaTask[] = [];
    for (const { after: topic } of topics) {
      if (topic === undefined) continue;
      for (const image of topic.partitions) {
        const task = this.#follow(topic, image);
        if (task !== undefined) tasks.push(task);
        if (meter.isDue(image.replicas.includes(nodeId) ? REPLICA_UNITS : 2)) yield;
      }
    }
    return tasks;
  }

  #follow(topic: TopicImage, image: PartitionImage): ReplicaTask | undefined {
    const { nodeId, owns } = this.#options;
    if (!owns(topic.id, image.partition)) return undefined;
    const known = this.#table.get(topic.id, image.partition);
    const isReplica = image.replicas.includes(nodeId);
    const ref = { topicId: topic.id, partition: image.partition };
    if (known === undefined && !this.offline.has(ref)) {
      return isReplica ? this.#opening(topic, image) : undefined;
    }
    if (!isReplica) return () => this.#drop(ref);
    // `OfflineReplicas` retries a replica that could not be opened.
    if (known === undefined) return undefined;
    const { leaderEpoch } = known;
    known.follow(image);
    if (known.isNamedLeader && image.leaderEpoch !== leaderEpoch) this.leadershipsBegun++;
    this.offline.follow(known, image);
    return undefined;
  }

  #opening(topic: TopicImage, image: PartitionImage): ReplicaTask {
    const cluster = this.#image;
    const isFromBefore = !this.#hasBegun;
    return (isOneOfMany) => this.#opener.open({ cluster, topic, image, isFromBefore, isOneOfMany });
  }

  async #reopen({ topicId, partition, directory }: ReplicaLocation): Promise<void> {
    const cluster = this.#image;
    const topic = cluster.topics.get(topicId);
    const image = topic?.partitions[partition];
    if (topic === undefined || image === undefined) return;
    const options = { isFromBefore: true, isOneOfMany: true, directory };
    await this.#opener.open({ cluster, topic, image, ...options });
  }

  async #dropTopic({ id: topicId, partitions }: TopicImage): Promise<void> {
    for (const { partition } of partitions) {
      const ref = { topicId, partition };
      if (this.#table.get(topicId, partition) || this.offline.has(ref)) await this.#drop(ref);
      else this.#table.forgetUnusable(ref);
      this.#options.stepped?.();
    }
    this.#table.removeTopic(topicId);
  }

  /** Removes a replica from the table, and renames its directory for a later deletion. */
  async #drop(replica: PartitionRef): Promise<void> {
    // `forget` waits for a repair, which is a task of the log.
    void this.#table
      .get(replica.topicId, replica.partition)
      ?.log.tasks.cancel("the replica was deleted", "repair");
    const location = this.offline.has(replica) ? await this.offline.forget(replica) : undefined;
    this.#table.forgetUnusable(replica);
    const partition = this.#table.get(replica.topicId, replica.partition);
    const directory = (partition ?? location)?.directory;
    if (directory !== undefined) countReplicas(directory, -1);
    if (partition === undefined) {
      if (location !== undefined) await deleteUnopened(location, this.#disk, this.#options);
      return;
    }
    this.#table.remove(partition);
    partition.leave();
    await deleteReplica(partition, this.#disk, this.#options);
  }

  /** Returns the ends of the compactions that the new settings have cancelled. */
  #configure({ configs }: Delta): Promise<unknown>[] {
    const isForAll = this.#config !== this.#options.config();
    this.#config = this.#options.config();
    if (configs.size === 0 && !isForAll) return [];
    const cancellations: Promise<unknown>[] = [];
    this.#table.each((partition) => {
      const isConcerned = configs.has(configKey(CONFIG_RESOURCE.topic, partition.topic));
      // The settings under a deleted topic's name are the defaults, or those of a new topic.
      if ((!isConcerned && !isForAll) || !this.#image.topics.has(partition.topicId)) return;
      const config = this.#configs.of(this.#image, partition.topic);
      const cancellation = partition.log.configure(this.#configs.logOf(config));
      if (cancellation !== undefined) cancellations.push(cancellation);
      partition.configure(config);
    });
    return cancellations;
  }
}
