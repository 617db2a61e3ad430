// Which reactor owns a partition: the one that opened it, unless it has moved (`moves/`). That is
// its home among the reactors that started with the node. The home is a hash, so all threads agree
// on who opens a new partition without asking each other.
//
// A request that involves two reactors wakes both, which costs several times what the request
// itself does. So a small topic has one home, and its clients' connections move there
// (`relocation.ts`). A large topic still belongs to all reactors, and so do the groups: the 50
// partitions of __consumer_offsets make 7 or 13 runs.

import type { PartitionRef, Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";

/**
 * Neighbouring partitions of a topic that share a reactor. Many topics have six or eight, and their
 * clients ask for all of them. Divided, a produce costs twice the processor time.
 */
const RUN = 8;
/** With more reactors, runs of 8 would leave some of them without groups. */
const LONG_RUNS_MAX = 7;
/** Leaves reactors without groups only from 14 reactors on. */
const SHORT_RUN = 4;

/** In [0, count). The runs of a topic go to the reactors in turn. */
export function homeOf(topicId: Uuid, partition: number, count: number): number {
  if (count === 1) return 0;
  const run = count > LONG_RUNS_MAX ? SHORT_RUN : RUN;
  return (hashOf(topicId) + Math.floor(partition / run)) % count;
}

/** A request usually names many partitions of one topic. */
const last = { topicId: "", hash: 0 };

function hashOf(topicId: Uuid): number {
  if (topicId === last.topicId) return last.hash;
  let hash = 0;
  for (let i = 0; i < topicId.length; i++) hash = (Math.imul(hash, 31) + topicId.charCodeAt(i)) | 0;
  last.topicId = topicId;
  last.hash = hash >>> 0;
  return last.hash;
}

/** Partitions that have a new owner. */
export interface OwnerChange {
  readonly partitions: readonly PartitionRef[];
  readonly owner: number;
  /** A metadata offset at which their topics existed. */
  readonly metadataEnd: number;
}

interface MovedTopic {
  /** By partition; undefined if it has never moved. */
  readonly owners: (number | undefined)[];
  readonly metadataEnd: number;
}

/** One reactor's copy of the ownership table. The copies differ only during a move. */
export class Ownership {
  readonly #count: number;
  readonly #moved = new Map<Uuid, MovedTopic>();
  /** Increases with each change of an owner. */
  version = 0;

  /** `count`: the number of reactors that open partitions. */
  constructor(count: number) {
    this.#count = count;
  }

  readonly ownerOf = (topicId: Uuid, partition: number): number =>
    this.#moved.get(topicId)?.owners[partition] ?? homeOf(topicId, partition, this.#count);

  assign({ partitions, owner, metadataEnd }: OwnerChange): void {
    for (const { topicId, partition } of partitions) {
      this.#moved.getOrInsert(topicId, { owners: [], metadataEnd }).owners[partition] = owner;
    }
    if (partitions.length > 0) this.version++;
  }

  /** Forgets deleted topics. An older image may lack a topic because it is not created yet. */
  prune({ topics, endOffset }: Pick<ClusterImage, "topics" | "endOffset">): void {
    for (const [topicId, { metadataEnd }] of this.#moved) {
      if (endOffset >= metadataEnd && !topics.has(topicId)) this.#moved.delete(topicId);
    }
  }
}
