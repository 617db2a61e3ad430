// The queues of a producer, by partition. Only those with something on its way are walked: there
// are few, however many partitions have ever been written to.

import { PartitionQueue, type PartitionQueueOptions } from "./partition_queue.ts";

export class Queues {
  readonly #options: Omit<PartitionQueueOptions, "topic" | "partition">;
  /** By topic and partition. */
  readonly #all = new Map<string, Map<number, PartitionQueue>>();
  readonly #busy = new Set<PartitionQueue>();

  constructor(options: Omit<PartitionQueueOptions, "topic" | "partition">) {
    this.#options = options;
  }

  /** The queue of a partition, to append to. */
  of(topic: string, partition: number): PartitionQueue {
    let queue = this.#all.get(topic)?.get(partition);
    if (queue === undefined) {
      queue = new PartitionQueue({ topic, partition, ...this.#options });
      this.#all.getOrInsertComputed(topic, () => new Map()).set(partition, queue);
    }
    this.#busy.add(queue);
    return queue;
  }

  /** The queues with batches that are not answered. */
  busy(): PartitionQueue[] {
    for (const queue of this.#busy) if (queue.isIdle) this.#busy.delete(queue);
    return [...this.#busy];
  }

  /**
   * Drops those of topics that nobody uses any more. True: there were some, and their sequences are
   * forgotten with them, so that their producer id must not write there again.
   */
  forget(isUsed: (topic: string) => boolean): boolean {
    let isOneGone = false;
    for (const [topic, queues] of this.#all) {
      if (isUsed(topic) || ![...queues.values()].every(({ isIdle }) => isIdle)) continue;
      this.#all.delete(topic);
      isOneGone = true;
    }
    return isOneGone;
  }
}
