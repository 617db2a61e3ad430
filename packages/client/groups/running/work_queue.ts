// The partitions that have a record to start. Topics alternate record by record, and the partitions
// of a topic take turns, so that no backlog starves the others.

import type { PartitionWork } from "./partition_work.ts";

/** Within a turn, consecutive records come from one buffer, which is in the CPU cache. */
const TURN_MS = 5;

interface TopicQueue {
  readonly name: string;
  /** The first one has the turn. Never empty. */
  readonly works: PartitionWork[];
}

export class WorkQueue {
  readonly #byName = new Map<string, TopicQueue>();
  readonly #topics: TopicQueue[] = [];
  /** The index of the topic that `next` has served last. */
  #served = 0;

  add(work: PartitionWork, nowMs: number): void {
    work.isListed = true;
    const isItsTurn = work.turnEndMs !== undefined && nowMs < work.turnEndMs;
    if (!isItsTurn) work.turnEndMs = undefined;
    const { topic: name } = work.held;
    const known = this.#byName.get(name);
    if (known === undefined) {
      const topic = { name, works: [work] };
      this.#byName.set(name, topic);
      this.#topics.push(topic);
    } else if (isItsTurn) known.works.unshift(work);
    else known.works.push(work);
  }

  /** The partition whose turn it is. It stays in the queue. */
  next(nowMs: number): PartitionWork | undefined {
    if (this.#topics.length === 0) return undefined;
    if (++this.#served >= this.#topics.length) this.#served = 0;
    const { works } = this.#topics[this.#served] as TopicQueue;
    for (;;) {
      const work = works[0] as PartitionWork;
      work.turnEndMs ??= nowMs + TURN_MS;
      if (nowMs < work.turnEndMs) return work;
      work.turnEndMs = undefined;
      works.push(works.shift() as PartitionWork);
    }
  }

  /** Removes the partition that `next` has just returned. Its topic keeps the turn. */
  removeCurrent(): void {
    const { name, works } = this.#topics[this.#served] as TopicQueue;
    (works.shift() as PartitionWork).isListed = false;
    if (works.length === 0) {
      this.#byName.delete(name);
      this.#topics.splice(this.#served, 1);
    }
    this.#served--;
  }
}
