// Stands between the metadata and a reactor's partitions, so that a replica that cannot be trusted
// does no damage: tiered and duplicated ones are never opened, and incomplete ones never lead.

import { idKeyOf, type PartitionRef, type Uuid } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  EMPTY_IMAGE,
  hasDirectories,
  hasUnknownTier,
  LOST_DIRECTORY,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import { resourceOfKey } from "@odradek/metadata/extensions/stored";
import { TurnBudget } from "../calls/turn_budget.ts";
import type { FoundLog, Judgement } from "../directories/recovery_table.ts";
import type { ReplicaFeature } from "../replica/feature.ts";
import type { Replica } from "../replica/replica.ts";
import type { FollowerWatch } from "../replication/partition_answers.ts";
import { retireOutdated } from "./duplicate_retirement.ts";
import { duplicatesOf, isAmbiguous } from "./duplicates.ts";
import { IncompleteReplicas } from "./incomplete_replicas.ts";
import { StartAudit, type StartAuditOptions } from "./start_audit.ts";
import { type RestorationOptions, restoreStrays } from "./stray_restoration.ts";

export interface ReplicaGuardOptions extends StartAuditOptions, RestorationOptions {
  /** Resolves when the controller has accepted all assignments so far. */
  readonly assigned: () => Promise<void>;
  /** As `FollowerWatch.truncated`. */
  readonly truncated?: FollowerWatch["truncated"];
  /** The reactor starts after the node, so the findings in `directories` are out of date. */
  readonly isSpare: boolean;
}

export interface GuardTotals {
  readonly committedTruncations: number;
  readonly replicasStartedIncomplete: number;
  readonly withheldReplicas: number;
}

export class ReplicaGuard implements FollowerWatch, ReplicaFeature {
  readonly #options: ReplicaGuardOptions;
  readonly #incomplete: IncompleteReplicas;
  readonly #audit: StartAudit;
  /** The late replicas that must not lead until they have applied their withdrawal. */
  readonly #held = new Map<string, PartitionRef>();
  /** Replicas that stay closed until the next start, by `idKeyOf`. */
  readonly #closed = new Map<string, PartitionRef>();
  #image = EMPTY_IMAGE;
  /** The names of the topics with an unknown tier. */
  readonly #tiered = new Set<string>();
  readonly #budget: TurnBudget;
  #truncations = 0;

  constructor(options: ReplicaGuardOptions) {
    this.#options = options;
    this.#budget = new TurnBudget(options.clock);
    this.#incomplete = new IncompleteReplicas(options);
    const owns = (topicId: Uuid, partition: number): boolean => this.serves(topicId, partition);
    this.#audit = new StartAudit({ ...options, owns }, this.#incomplete);
  }

  /** Whether this reactor owns a partition and may open it. */
  serves(topicId: Uuid, partition: number): boolean {
    return this.#options.owns(topicId, partition) && !this.#isClosed({ topicId, partition });
  }

  /** A replica stays on this reactor while the guard has state for it. */
  isMovable(replica: PartitionRef): boolean {
    if (this.#audit.isUnopened(replica) || this.#held.has(idKeyOf(replica))) return false;
    return !this.#incomplete.has(replica) && !this.#isClosed(replica);
  }

  /** As `ReplicaDisk.judge`. */
  judge(replica: PartitionRef, log: FoundLog): Promise<Judgement> {
    const judging = this.#audit.judge(replica, log);
    if (this.#incomplete.isLate(replica)) this.#held.set(idKeyOf(replica), replica);
    return judging;
  }

  /** As `PartitionsOptions.lostRecords`. */
  lostRecords(replica: PartitionRef): Promise<void> {
    return this.#incomplete.markForNextStart(replica);
  }

  opened(replica: Replica): void {
    this.#audit.forget(replica);
  }

  mayLead(replica: Replica): boolean {
    if (this.#held.size === 0 || !this.#held.has(idKeyOf(replica))) return true;
    const newest = this.#image.topics.get(replica.topicId)?.partitions[replica.partition];
    return !this.#incomplete.isLate(replica) && replica.leaderEpoch === newest?.leaderEpoch;
  }

  /** Whether the start has found that a replica may lack records, even if it is the only one. */
  foundIncomplete(replica: PartitionRef): boolean {
    return this.#audit.foundIncomplete(replica);
  }

  /** As `LogReportsOptions.completenessOf`. */
  completenessOf(replica: Replica): { isIncomplete: boolean; mayReturn: boolean } {
    const incomplete = this.#incomplete;
    return { isIncomplete: incomplete.has(replica), mayReturn: incomplete.mayReturn(replica) };
  }

  /** Tells the controller the log directory of a replica, unless it has to stay LOST. */
  placed(replica: PartitionRef, directoryId: Uuid): void {
    if (this.#incomplete.isWithheld(replica) || this.#isClosed(replica)) return;
    this.#options.assign(replica, directoryId);
  }

  /**
   * `applyToPartitions` opens the logs. The first call resolves only when the controller knows the
   * withheld replicas, because the broker is unfenced, and may be elected, right afterwards.
   */
  async apply(image: ClusterImage, applyToPartitions: () => Promise<void>): Promise<void> {
    const isFirst = this.#image === EMPTY_IMAGE;
    const finding = this.#budget.run(this.#findTiered(image));
    if (finding !== undefined) await finding;
    this.#closeTiered(image, isFirst);
    this.#image = image;
    if (isFirst && !this.#options.isSpare) {
      await this.#resolveDuplicates(image);
      await restoreStrays(image, { ...this.#options, owns: (id, i) => this.serves(id, i) });
      await this.#audit.beforeOpening(image);
      await this.#incomplete.follow(image);
    }
    this.#audit.follow(image);
    await applyToPartitions();
    if (isFirst && !this.#options.isSpare) this.#audit.afterOpening();
    const marked = this.#incomplete.follow(image);
    this.#release();
    if (!isFirst) return;
    await marked;
    if (this.#incomplete.withheldCount > 0) await this.#options.assigned();
  }

  needsLeaderEnd(replica: Replica): boolean {
    return this.#incomplete.needsLeaderEnd(replica);
  }

  leaderEndsAt(replica: Replica, endOffset: number): void {
    this.#incomplete.leaderEndsAt(replica, endOffset);
  }

  truncated(replica: Replica, highWatermark: number): void {
    const { topic, partition, log, leaderId } = replica;
    this.#options.truncated?.(replica, highWatermark);
    this.#truncations++;
    this.#options.logger.error(
      `Replica ${topic}-${partition} was truncated to offset ${log.endOffset}, below its high ` +
        `watermark ${highWatermark}: leader ${leaderId} lacks these committed records`,
    );
  }

  totals(): GuardTotals {
    return {
      committedTruncations: this.#truncations,
      replicasStartedIncomplete: this.#audit.losses,
      withheldReplicas: this.#incomplete.withheldCount + this.#closed.size,
    };
  }

  stop(): Promise<void> {
    return this.#incomplete.stop();
  }

  #release(): void {
    for (const [key, held] of this.#held) {
      const open = this.#options.partition(held);
      if (open === undefined ? this.#incomplete.isLate(held) : !this.mayLead(open)) continue;
      this.#held.delete(key);
      open?.tryToLead();
    }
  }

  #isClosed(replica: PartitionRef): boolean {
    return this.#closed.size > 0 && this.#closed.has(idKeyOf(replica));
  }

  /** The main thread fails the start for an ambiguous one. */
  async #resolveDuplicates(image: ClusterImage): Promise<void> {
    const { directories, nodeId } = this.#options;
    for (const duplicate of duplicatesOf(directories, image, nodeId)) {
      if (isAmbiguous(duplicate)) this.#closed.set(idKeyOf(duplicate), duplicate);
      const { current, topicId, partition } = duplicate;
      if (current.length !== 1 || !this.serves(topicId, partition)) continue;
      await retireOutdated(duplicate, this.#options);
    }
  }

  *#findTiered({ configs }: ClusterImage): Steps {
    for (const key of configs.changes(this.#image.configs)) {
      const { resourceType, resourceName: name } = resourceOfKey(key);
      if (resourceType !== CONFIG_RESOURCE.topic) continue;
      if (hasUnknownTier(configs.get(key))) this.#tiered.add(name);
      else this.#tiered.delete(name);
      yield;
    }
  }

  /** A Kafka controller can assign a tiered replica, or enable tiering, while this broker runs. */
  #closeTiered(image: ClusterImage, isFirst: boolean): void {
    const { nodeId } = this.#options;
    for (const [key, replica] of this.#closed) {
      const assignment = image.topics.get(replica.topicId)?.partitions[replica.partition];
      if (!assignment?.replicas.includes(nodeId)) this.#closed.delete(key);
    }
    for (const name of this.#tiered) {
      const topic = topicNamed(image, name);
      if (topic !== undefined) this.#closeTopic(topic, !isFirst && hasDirectories(image));
    }
  }

  #closeTopic({ id: topicId, name, partitions }: TopicImage, isReported: boolean): void {
    const { nodeId, logger, assign } = this.#options;
    for (const { partition, replicas } of partitions) {
      if (!replicas.includes(nodeId) || !this.serves(topicId, partition)) continue;
      const replica = { topicId, partition };
      this.#closed.set(idKeyOf(replica), replica);
      const open = this.#options.partition(replica);
      if (open !== undefined) open.leave();
      if (isReported) assign(replica, LOST_DIRECTORY);
      const tier = open?.log.tier;
      const cause = tier
        ? `the topic config odradek.tiering.id=${tier.id} was dropped or overwritten; ` +
          "see docs/recover/tiered_storage.md"
        : "its topic has remote.storage.enable=true, but no valid tiering id. If Kafka has " +
          "tiered it, reassign it to a Kafka broker";
      logger.error(`Replica ${name}-${partition} is offline: ${cause} before this broker restarts`);
    }
  }
}
