// How far the partitions of a member are read and committed.

import { keyOf, type TopicPartition } from "@odradek/base";
import type { GroupOffset } from "@odradek/client/internal";
import type { TopicOffsets } from "../../types/offsets.ts";

export type PartitionBegin = Pick<PartitionProgress, "next" | "isNew">;

export class PartitionProgress implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** Its place in the assignment, by which offsets are sorted. */
  readonly index: number;
  /** The next offset to be read; undefined: where the partition begins or ends. */
  next: number | undefined;
  /** The last one that the group has, or where the member began without one. */
  committed: number | undefined;
  /** Leader epoch of the record before `epochEnd`, which a commit tells (KIP-320). */
  epoch = -1;
  epochEnd = -1;
  /** The group has no offset of it, and the member has begun at its end. */
  isNew: boolean;
  /** A handler works on it. */
  isBusy = false;
  /** The member no longer has the partition. A program may still hold on to its last batch. */
  isGivenUp = false;
  /** Where the program wants to go on once the handler has ended. */
  sought: number | undefined;

  constructor({ topic, partition }: TopicPartition, index: number, start: PartitionBegin) {
    this.topic = topic;
    this.partition = partition;
    this.index = index;
    this.next = start.next;
    this.committed = start.next;
    this.isNew = start.isNew;
  }
}

export class AssignedProgress {
  readonly #all = new Map<string, PartitionProgress>();
  /** Those with something to commit, perhaps. */
  readonly #changed = new Set<PartitionProgress>();
  /** Messages that are processed and not committed, in all partitions. */
  #openCount = 0;

  get all(): Iterable<PartitionProgress> {
    return this.#all.values();
  }

  get openCount(): number {
    return this.#openCount;
  }

  get(which: TopicPartition): PartitionProgress | undefined {
    return this.#all.get(keyOf(which));
  }

  add(which: TopicPartition, begin: PartitionBegin): PartitionProgress {
    const progress = new PartitionProgress(which, this.#all.size, begin);
    this.#all.set(keyOf(which), progress);
    return progress;
  }

  clear(): void {
    for (const one of this.#all.values()) one.isGivenUp = true;
    this.#all.clear();
    this.#changed.clear();
    this.#openCount = 0;
  }

  /** All before an offset is processed. Called for each message. */
  moveTo(progress: PartitionProgress, next: number): void {
    const before = progress.next;
    if (before === next || progress.isGivenUp) return;
    this.#openCount += next - (before ?? next);
    progress.next = next;
    this.#changed.add(progress);
  }

  /** The partition begins here: there is nothing to commit. */
  beginAt(progress: PartitionProgress, start: number): void {
    progress.next = start;
    progress.committed ??= start;
  }

  uncommitted(): GroupOffset[] {
    const changed = [...this.#changed].sort((a, b) => a.index - b.index);
    return changed.flatMap(({ topic, partition, next, committed, epoch, epochEnd }) => {
      if (next === undefined || next === committed) return [];
      return [{ topic, partition, offset: next, leaderEpoch: next === epochEnd ? epoch : -1 }];
    });
  }

  /**
   * Where partitions begin of which the group has no offset. Without a commit, the next member
   * would begin at their new end, and miss what is written until then.
   */
  begins(): GroupOffset[] {
    return [...this.#all.values()].flatMap(({ topic, partition, next, isNew }) =>
      isNew && next !== undefined ? [{ topic, partition, offset: next }] : [],
    );
  }

  committed(offsets: readonly GroupOffset[]): void {
    for (const { offset, ...which } of offsets) {
      const progress = this.get(which);
      if (progress === undefined) continue;
      progress.committed = offset;
      progress.isNew = false;
      if (progress.next === offset) this.#changed.delete(progress);
      else this.#changed.add(progress);
    }
    this.#openCount = 0;
    for (const { next, committed } of this.#changed) {
      this.#openCount += (next ?? 0) - (committed ?? next ?? 0);
    }
  }
}

/** As kafkajs gives them to programs: numbers of partitions are texts, whatever its types say. */
export function topicOffsets(offsets: readonly GroupOffset[]): TopicOffsets[] {
  return [...Map.groupBy(offsets, ({ topic }) => topic)].map(([topic, some]) => ({
    topic,
    partitions: some.map(({ partition, offset }) => ({
      partition: `${partition}` as unknown as number,
      offset: `${offset}`,
    })),
  }));
}
