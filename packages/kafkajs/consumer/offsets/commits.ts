// Commits what is processed: after each batch, within a batch if the program wants that, and before
// the partitions go to other members.

import type { Clock } from "@odradek/base";
import type { GroupOffset } from "@odradek/client/internal";
import type { ConsumerMember } from "../membership/consumer_member.ts";
import { mustJoinAfter } from "../membership/rejoining.ts";
import type { AssignedProgress, PartitionProgress } from "./partition_progress.ts";

export interface CommitRules {
  readonly autoCommit: boolean;
  /** ms; null: only after each batch. */
  readonly autoCommitInterval: number | null;
  /** Messages; null: only after each batch. */
  readonly autoCommitThreshold: number | null;
}

export interface OffsetCommitsOptions extends CommitRules {
  readonly clock: Clock;
  readonly member: ConsumerMember;
  readonly progress: AssignedProgress;
  /** A commit in the background has failed. */
  readonly failed: (error: unknown) => void;
}

/** Time for a commit that the program has not asked for, with all its tries. */
const AUTO_MS_MAX = 10_000;

export class OffsetCommits {
  readonly #options: OffsetCommitsOptions;
  readonly #hasTerms: boolean;
  #lastMs: number;
  /** Later commits wait for earlier ones, which would else set the group back. */
  #underWay: Promise<void> = Promise.resolve();
  #isWanted = false;

  constructor(options: OffsetCommitsOptions) {
    this.#options = options;
    const { autoCommitInterval, autoCommitThreshold } = options;
    this.#hasTerms = autoCommitInterval !== null || autoCommitThreshold !== null;
    this.#lastMs = options.clock.monotonic();
  }

  /**
   * Commits while the next messages are processed, so that they need not wait. Batches that end
   * before it begins are in the same request.
   */
  soon(): void {
    const { autoCommit, member, failed } = this.#options;
    if (!autoCommit || this.#isWanted) return;
    this.#isWanted = true;
    this.#exclusively(async () => {
      this.#isWanted = false;
      await this.#commitAll();
    }).catch((error: unknown) => {
      // A member that has joined since knows where the group is.
      if (member.mustJoin || !mustJoinAfter(error)) failed(error);
    });
  }

  /** Whether to commit within a batch. Asked for each message. */
  isDue(nowMs: number): boolean {
    return this.#hasTerms && this.#options.autoCommit && this.#isTime(nowMs);
  }

  #isTime(nowMs: number): boolean {
    const { autoCommitInterval, autoCommitThreshold, progress } = this.#options;
    if (autoCommitInterval !== null && nowMs >= this.#lastMs + autoCommitInterval) return true;
    return autoCommitThreshold !== null && progress.openCount >= autoCommitThreshold;
  }

  /** For programs that commit within a batch, also without `autoCommit`. */
  async ifNecessary(): Promise<void> {
    if (this.#isTime(this.#options.clock.monotonic()))
      await this.#exclusively(() => this.#commitAll());
  }

  /** All that is processed, unless only the program commits. */
  async all(): Promise<void> {
    if (this.#options.autoCommit) await this.#exclusively(() => this.#commitAll());
  }

  /** As `all`, for partitions that other members may get. */
  async beforeLeaving(): Promise<void> {
    await this.all();
    await this.starts();
  }

  /** Whether a crash in the partition's first handler would make the next member skip messages. */
  needsStart({ isNew }: PartitionProgress): boolean {
    return isNew && this.#options.autoCommit;
  }

  /** Commits the positions of the partitions that started at their latest offset. */
  async starts(): Promise<void> {
    const { autoCommit, progress } = this.#options;
    if (autoCommit) await this.#exclusively(() => this.#commit(progress.begins(), AUTO_MS_MAX));
  }

  /** Those that the program says. */
  async commit(offsets: readonly GroupOffset[]): Promise<void> {
    await this.#exclusively(() => this.#commit(offsets));
  }

  #exclusively(action: () => Promise<void>): Promise<void> {
    const acting = this.#underWay.then(action);
    this.#underWay = acting.catch(() => undefined);
    return acting;
  }

  async #commitAll(): Promise<void> {
    await this.#commit(this.#options.progress.uncommitted(), AUTO_MS_MAX);
  }

  async #commit(offsets: readonly GroupOffset[], timeoutMs?: number): Promise<void> {
    const { clock, member, progress } = this.#options;
    if (offsets.length > 0) {
      await member.commit(offsets, timeoutMs);
      progress.committed(offsets);
    }
    this.#lastMs = clock.monotonic();
  }
}
