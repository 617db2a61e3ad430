// A map by topic id and partition that builds no string for a lookup.

import type { PartitionRef, Uuid } from "@odradek/base";

export class PartitionMap<T> {
  readonly #topics = new Map<Uuid, Map<number, T>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(topicId: Uuid, partition: number): T | undefined {
    return this.#topics.get(topicId)?.get(partition);
  }

  set(topicId: Uuid, partition: number, value: T): void {
    let topic = this.#topics.get(topicId);
    if (topic === undefined) this.#topics.set(topicId, (topic = new Map()));
    if (!topic.has(partition)) this.#size++;
    topic.set(partition, value);
  }

  /** Returns whether the partition was there. */
  delete({ topicId, partition }: PartitionRef): boolean {
    const topic = this.#topics.get(topicId);
    if (topic?.delete(partition) !== true) return false;
    if (topic.size === 0) this.#topics.delete(topicId);
    this.#size--;
    return true;
  }

  clear(): void {
    this.#topics.clear();
    this.#size = 0;
  }

  /** Grouped by topic. */
  values(): T[] {
    return [...this.#topics.values()].flatMap((topic) => [...topic.values()]);
  }
}
