// What the clients of the same `Kafka` know of each other's commits.

import type { TopicPartition } from "@odradek/base";

export interface TransactionCommit extends TopicPartition {
  readonly offset: number;
}

export type TransactionCommitListener = (commits: readonly TransactionCommit[]) => void;

export class GroupCommits {
  /** By group. */
  readonly #listeners = new Map<string, Set<TransactionCommitListener>>();
  readonly #underWay = new Map<string, Set<Promise<unknown>>>();

  /** Hears what transactions commit for a group. Returns what ends it. */
  listen(groupId: string, listener: TransactionCommitListener): () => void {
    return add(this.#listeners, groupId, listener);
  }

  /** A transaction has committed these offsets. */
  tell(groupId: string, commits: readonly TransactionCommit[]): void {
    for (const listener of this.#listeners.get(groupId) ?? []) listener(commits);
  }

  /** A consumer commits in the background. */
  begin(groupId: string, committing: Promise<unknown>): void {
    const end = add(this.#underWay, groupId, committing);
    committing.then(end, end);
  }

  /**
   * Resolves when all commits that were in flight have ended. So a program that has seen a message
   * handled finds its offset.
   */
  async settled(groupId: string): Promise<void> {
    await Promise.allSettled(this.#underWay.get(groupId) ?? []);
  }
}

/** Returns what removes it. */
function add<T>(all: Map<string, Set<T>>, groupId: string, one: T): () => void {
  const some = all.getOrInsertComputed(groupId, () => new Set()).add(one);
  return () => {
    some.delete(one);
    if (some.size === 0 && all.get(groupId) === some) all.delete(groupId);
  };
}
