// What a program has paused: partitions, or topics with all their partitions. A paused topic can be
// resumed in part.

/** Without partitions, all of the topic. */
export interface PauseSelection {
  readonly topic: string;
  readonly partitions?: readonly number[] | undefined;
}

interface PausedTopic {
  /** All but those in `others`; else only those. */
  isWhole: boolean;
  readonly others: Set<number>;
}

export class PausedPartitions {
  readonly #topics = new Map<string, PausedTopic>();

  /** Whether there are any. */
  get isEmpty(): boolean {
    return this.#topics.size === 0;
  }

  has(topic: string, partition: number): boolean {
    const paused = this.#topics.get(topic);
    return paused !== undefined && paused.isWhole !== paused.others.has(partition);
  }

  pause({ topic, partitions }: PauseSelection): void {
    this.#change(topic, partitions, true);
  }

  resume({ topic, partitions }: PauseSelection): void {
    this.#change(topic, partitions, false);
    const paused = this.#topics.get(topic);
    if (paused?.isWhole === false && paused.others.size === 0) this.#topics.delete(topic);
  }

  #change(topic: string, partitions: readonly number[] | undefined, isPaused: boolean): void {
    const state = this.#topics.getOrInsert(topic, { isWhole: false, others: new Set() });
    if (partitions === undefined) {
      state.isWhole = isPaused;
      state.others.clear();
    }
    for (const partition of partitions ?? []) {
      if (state.isWhole === isPaused) state.others.delete(partition);
      else state.others.add(partition);
    }
  }
}
