// A commit that got no response can still reach the coordinator after later ones, and set the
// group back. An idle partition would stay there, so its committed offset is repeated for a while.

import type { Clock } from "@odradek/base";
import type { Held, HeldPartitions } from "./held_partitions.ts";
import type { GroupOffset } from "./offsets.ts";

/** Longer than Linux retransmits the data of a closed socket by default. */
const REPEATING_MS = 300_000;
export const REPEAT_INTERVAL_MS_MIN = 1000;

export class UnansweredCommits {
  readonly #clock: Clock;
  readonly #held: HeldPartitions;
  readonly #partitions = new Set<Held>();
  #untilMs = 0;
  #nextMs = 0;

  constructor(clock: Clock, held: HeldPartitions) {
    this.#clock = clock;
    this.#held = held;
  }

  get isEmpty(): boolean {
    return this.#partitions.size === 0;
  }

  add(offsets: readonly GroupOffset[]): void {
    for (const offset of offsets) {
      const held = this.#held.get(offset);
      if (held !== undefined) this.#partitions.add(held);
    }
    this.#untilMs = this.#clock.monotonic() + REPEATING_MS;
  }

  /** Returns the offsets to commit again now. No other commit may be in progress. */
  takeDue(): GroupOffset[] {
    const nowMs = this.#clock.monotonic();
    if (nowMs < this.#nextMs) return [];
    this.#nextMs = nowMs + REPEAT_INTERVAL_MS_MIN;
    const offsets: GroupOffset[] = [];
    for (const held of this.#partitions) {
      const { topic, partition, committed: offset, committedNote: metadata } = held;
      const isOwned = this.#held.get(held) === held;
      if (!isOwned || nowMs >= this.#untilMs) this.#partitions.delete(held);
      if (isOwned && offset !== undefined && !held.isInDoubt) {
        offsets.push({ topic, partition, offset, metadata });
      }
    }
    return offsets;
  }
}
