// Reports the end of a leader's log to another reactor, so that it can serve consumers there
// without a call. `reactors/tails/` is the receiving side.

import type { PartitionLog } from "@odradek/log";
import type { Watcher } from "../../calls/waiters.ts";
import type { Replica } from "../replica.ts";
import { allows } from "../states.ts";

export interface TailUpdate {
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  /** The base offset of the active segment. Compaction may remove the records below it. */
  readonly activeOffset: number;
  /** No abort marker is at or above this offset. */
  readonly abortsEndOffset: number;
  /**
   * All batches since the previous high watermark, valid during the call only. Empty if they are
   * too large or not in memory.
   */
  readonly batches: Uint8Array;
}

export interface TailSubscriber {
  /** Runs in the middle of a partition's change, before any client learns of it. */
  update(update: TailUpdate): void;
  /** The replica has left this reactor, has a new leader epoch, or serves no consumers. */
  ended(): void;
}

const NO_BATCHES = new Uint8Array(0);

export class TailFeed implements Watcher {
  readonly #replica: Replica;
  readonly #subscriber: TailSubscriber;
  readonly #leaderEpoch: number;
  #highWatermark: number;
  #active: PartitionLog["segments"][number] | undefined;
  #abortedCount = 0;
  #abortsEndOffset = 0;

  /** Call `look` for the first update. */
  constructor(replica: Replica, subscriber: TailSubscriber) {
    this.#replica = replica;
    this.#subscriber = subscriber;
    this.#leaderEpoch = replica.leaderEpoch;
    this.#highWatermark = replica.highWatermark;
    replica.waiters.add(this);
  }

  look(): void {
    const replica = this.#replica;
    const { log, highWatermark } = replica;
    const offset = this.#highWatermark;
    const isSameLog = replica.leaderEpoch === this.#leaderEpoch && highWatermark >= offset;
    if (!isSameLog || !allows(replica, "read")) return this.end();
    const active = log.segments.at(-1) as PartitionLog["segments"][number];
    if (active !== this.#active || active.abortedCount !== this.#abortedCount) {
      this.#active = active;
      this.#abortedCount = active.abortedCount;
      this.#abortsEndOffset = log.endOffset;
    }
    this.#highWatermark = highWatermark;
    const lease = log.readRecent(offset, highWatermark);
    this.#subscriber.update({
      highWatermark,
      lastStableOffset: replica.lastStableOffset,
      logStartOffset: log.logStartOffset,
      activeOffset: active.baseOffset,
      abortsEndOffset: this.#abortsEndOffset,
      batches: lease?.bytes ?? NO_BATCHES,
    });
    lease?.release();
  }

  end(): void {
    this.#replica.waiters.remove(this);
    this.#subscriber.ended();
  }
}
