// The replicas of a broker that were out of sync when it began to serve. While some of them are
// missing no other node should be restarted: that could leave a partition with too few in sync.
//
// Only what was missing then counts, and only until it has been in sync once. New partitions, and
// replicas that fall behind later, do not: a node that was ready stays ready.
//
// | a replica                                       | counts                               |
// |-------------------------------------------------|--------------------------------------|
// | is added by a reassignment                      | never: it is not needed yet          |
// | was in sync once, was deleted or has moved away | no more                              |
// | cannot catch up: no leader, a failed disk       | until nothing has moved for a minute |

import type { NodeId, Uuid } from "@odradek/base";
import type { ClusterImage, PartitionImage } from "@odradek/metadata";

interface Missing {
  readonly topicId: Uuid;
  readonly partition: number;
  leaderEpoch: number;
  /** Undefined: not measured yet. */
  endOffset: number | undefined;
}

/** Where the log of a replica ends; undefined: unknown. */
export type EndOffsetOf = (topicId: Uuid, partition: number) => number | undefined;

/**
 * Measurements in a row without any progress after which the rest is given up. They are counted and
 * not timed, since a process may be paused for minutes.
 */
const STILL_MAX = 12;

export class MissingReplicas {
  readonly #nodeId: NodeId;
  readonly total: number;
  #left: readonly Missing[];
  #image: ClusterImage;
  /** Measurements since the last progress. */
  #still = 0;

  constructor(image: ClusterImage, nodeId: NodeId) {
    this.#nodeId = nodeId;
    this.#image = image;
    const missing: Missing[] = [];
    for (const { id: topicId, partitions } of image.topics.values()) {
      for (const one of partitions) {
        if (!isMissing(one, nodeId)) continue;
        const { partition, leaderEpoch } = one;
        missing.push({ topicId, partition, leaderEpoch, endOffset: undefined });
      }
    }
    this.#left = missing;
    this.total = missing.length;
  }

  get count(): number {
    return this.#left.length;
  }

  /** Whether those that are left do not seem to catch up at all. */
  get areStuck(): boolean {
    return this.#still >= STILL_MAX;
  }

  /** Names of a few of them. */
  examples(max: number): string[] {
    return this.#left
      .slice(0, max)
      .map(({ topicId, partition }) => `${this.#image.topics.get(topicId)?.name}-${partition}`);
  }

  look(image: ClusterImage): void {
    if (image === this.#image) return;
    this.#image = image;
    const before = this.#left.length;
    this.#left = this.#left.filter((one) => {
      const partition = image.topics.get(one.topicId)?.partitions[one.partition];
      if (partition === undefined || !isMissing(partition, this.#nodeId)) return false;
      // It may catch up with another leader.
      if (partition.leaderEpoch !== one.leaderEpoch) this.#still = 0;
      one.leaderEpoch = partition.leaderEpoch;
      return true;
    });
    if (this.#left.length < before) this.#still = 0;
  }

  /** Call at intervals of some seconds: progress is what moves the end of any of these logs. */
  measure(endOffsetOf: EndOffsetOf): void {
    this.#still++;
    for (const one of this.#left) {
      const endOffset = endOffsetOf(one.topicId, one.partition);
      if (one.endOffset !== undefined && endOffset !== one.endOffset) this.#still = 0;
      one.endOffset = endOffset;
    }
  }
}

function isMissing({ replicas, isr, adding }: PartitionImage, id: NodeId): boolean {
  return replicas.includes(id) && !isr.includes(id) && !adding.includes(id);
}
