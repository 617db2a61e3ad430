// Tracks the batch or rebalance listener that the application is processing. A loop cannot
// join or commit until the application requests the next batch; `run` can.

import type { Clock, TopicPartition } from "@odradek/base";
import type { Chunk } from "../consumer/chunk.ts";
import { STUCK_MS } from "../dispatch/dispatcher.ts";
import type { RecordPlace } from "../record_error.ts";

/** Why the handlers of a partition stop. */
export type StopCause =
  /** Running handlers finish, and their records count as processed. */
  | "drain"
  /** Like "drain", but a seek has already replaced the position to commit. */
  | "seek"
  /** The handlers' signals abort. */
  | "revoked"
  /** The signals abort, and no running handler counts as successful. */
  | "lost";

/** The handlers of `run`, which keep working during a rebalance. */
export interface ConcurrentHandlers {
  /** Accepts fetched records. */
  take(chunk: Chunk): void;
  /** Starts no more handlers for the partitions until they are assigned to the fetcher again. */
  halt(partitions: readonly TopicPartition[], cause: StopCause): void;
  /** Like `halt`, and waits for the running handlers. */
  stop(partitions: readonly TopicPartition[], cause: StopCause): Promise<void>;
}

export class Handling {
  /** The first record being processed, which is redelivered if the loop exits. */
  place: RecordPlace | undefined;
  /** Set while `run` is active. */
  handlers: ConcurrentHandlers | undefined;
  /** Monotonic ms at which processing started; infinite: the application is waiting. */
  sinceMs = Number.POSITIVE_INFINITY;
  /** Monotonic ms since which a loop has waited for its serde. */
  blockedSinceMs: number | undefined;
  /** The number of batches that loops have yielded. */
  deliveries = 0;
  /** Whether the body of a loop holds a batch. A seek does not change it. */
  isDelivered = false;

  isStuck(clock: Clock): boolean {
    return this.blockedSinceMs !== undefined && clock.monotonic() - this.blockedSinceMs >= STUCK_MS;
  }

  begin(nowMs: number, place?: RecordPlace): void {
    this.sinceMs = nowMs;
    this.place = place;
  }

  /** A loop yields a batch that starts at `place`. */
  deliver(nowMs: number, place: RecordPlace): void {
    this.begin(nowMs, place);
    this.deliveries++;
    this.isDelivered = true;
  }

  end(): void {
    this.isDelivered = false;
    this.sinceMs = Number.POSITIVE_INFINITY;
    this.place = undefined;
  }
}
