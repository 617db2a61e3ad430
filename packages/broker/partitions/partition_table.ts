// Finds the partitions that a reactor owns, by topic and number. It also knows the replicas that
// should be here but are not open, so that requests for them get the right error.

import { idKeyOf, type PartitionRef, type Uuid } from "@odradek/base";
import type { TopicImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../replica/replica.ts";
import { Traffic } from "../replica/traffic.ts";
import { isOffline } from "../directories/log_directories.ts";

/** The partitions of one topic that this reactor owns. */
export class OwnedTopic {
  readonly traffic = new Traffic();
  /** Has each partition at its number. Has its full length at once: growing takes more memory. */
  readonly partitions: (Replica | undefined)[];

  constructor({ partitions }: TopicImage) {
    this.partitions = new Array(partitions.length);
  }
}

export class PartitionTable {
  /** Two steps, topic and number, find a partition without allocating a key. */
  readonly #topics = new Map<Uuid, OwnedTopic>();
  /** The replicas that are not open, by `idKeyOf`. */
  readonly #unusable = new Set<string>();
  /** What had gone through topics that are not here any more. Keeps the sums from falling. */
  readonly gone = new Traffic();
  #changes = 0;

  get(topicId: Uuid, partition: number): Replica | undefined {
    return this.#topics.get(topicId)?.partitions[partition];
  }

  /**
   * Finds a partition for a request. Refuses with KAFKA_STORAGE_ERROR if its replica is not open or
   * its log directory is offline.
   */
  usable(topicId: Uuid, partition: number): Replica | undefined {
    const owned = this.get(topicId, partition);
    const isUnusable =
      owned === undefined ? this.isUnusable({ topicId, partition }) : isOffline(owned.directory);
    if (isUnusable) throw new Refusal("KAFKA_STORAGE_ERROR");
    return owned;
  }

  isUnusable(replica: PartitionRef): boolean {
    return this.#unusable.has(idKeyOf(replica));
  }

  /** Has requests for a replica refused until it is added, or forgotten with its topic. */
  markUnusable(replica: PartitionRef): void {
    this.#unusable.add(idKeyOf(replica));
  }

  /** Called when the topic of a replica that may not be open was deleted. */
  forgetUnusable(replica: PartitionRef): void {
    this.#unusable.delete(idKeyOf(replica));
  }

  /** Returns the entry of a topic, or a new one, which the table has only after `add`. */
  topic(topic: TopicImage): OwnedTopic {
    return this.#topics.get(topic.id) ?? new OwnedTopic(topic);
  }

  add(opened: Replica, topic: OwnedTopic): void {
    this.forgetUnusable(opened);
    topic.partitions[opened.partition] = opened;
    this.#topics.set(opened.topicId, topic);
    this.#changes++;
  }

  remove(replica: PartitionRef): void {
    this.release(replica);
    const partitions = this.#topics.get(replica.topicId)?.partitions ?? [];
    if (!partitions.some((one) => one !== undefined)) this.removeTopic(replica.topicId);
  }

  /** Removes a partition that moves to another reactor. Its topic's counters must not drop. */
  release({ topicId, partition }: PartitionRef): void {
    this.#changes++;
    delete this.#topics.get(topicId)?.partitions[partition];
  }

  /** Removes the entry of a topic that has no partitions here. */
  removeTopic(topicId: Uuid): void {
    const topic = this.#topics.get(topicId);
    if (topic === undefined) return;
    this.#changes++;
    this.#topics.delete(topicId);
    this.gone.add(topic.traffic);
  }

  /** Called when a partition has moved to another log directory. */
  changed(): void {
    this.#changes++;
  }

  /** Grows with each partition that is added, removed or moved. */
  get changes(): number {
    return this.#changes;
  }

  /** Visits all partitions without allocating: an idle node does so every few seconds. */
  each(visit: (partition: Replica) => void): void {
    for (const { partitions } of this.#topics.values()) {
      partitions.forEach((one) => {
        if (one !== undefined) visit(one);
      });
    }
  }

  /** Returns a copy, which stays the same while partitions come and go. */
  all(): readonly Replica[] {
    const all: Replica[] = [];
    this.each((partition) => void all.push(partition));
    return all;
  }

  *traffic(): Generator<[topicId: Uuid, traffic: Traffic]> {
    for (const [topicId, { traffic }] of this.#topics) yield [topicId, traffic];
  }
}
