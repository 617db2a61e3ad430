// Remembers which record, batch or rebalance the program works on, and since when. Until the
// program asks for the next record, the member cannot join or commit.

import type { TopicPartition } from "@odradek/base";
import type { RecordPlace } from "../record_error.ts";

const nothing = (): Promise<void> => Promise.resolve();

export class Handling {
  /** The position of the first record being processed; undefined if there is none. */
  place: RecordPlace | undefined;
  /**
   * Ends the program's work on partitions before they are given up, if it works on many records at
   * the same time. `reason`: they are another member's; undefined: the program itself ends.
   */
  stop: (partitions: readonly TopicPartition[], reason?: unknown) => Promise<void> = nothing;
  /** Monotonic ms; infinite: the program waits for us. */
  sinceMs = Number.POSITIVE_INFINITY;
  /** Whether `place` counts as done if the program asks for nothing more. */
  isDoneAtEnd = false;

  /** The first record that must come again if the program asks for nothing more. */
  get unfinished(): RecordPlace | undefined {
    return this.isDoneAtEnd ? undefined : this.place;
  }

  begin(nowMs: number, place?: RecordPlace): void {
    this.sinceMs = nowMs;
    this.place = place;
  }

  end(): void {
    this.sinceMs = Number.POSITIVE_INFINITY;
    this.place = undefined;
  }
}
