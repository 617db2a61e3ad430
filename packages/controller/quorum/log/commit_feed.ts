// Passes committed batches from the log to the listener, which is the controller: in order, each
// once. Also tells it when it becomes the active controller and when it stops being it.

import { assert, type Epoch } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { Committed } from "../../committed.ts";
import type { LoadedSnapshot } from "../../snapshots/load.ts";
import { wholeBatches } from "../control_batches.ts";
import { CommitWaiters } from "./commit_waiters.ts";

export interface CommitFeedOptions {
  readonly log: PartitionLog;
  readonly listener: Committed;
  /** The end of the snapshot that the listener has already. */
  readonly appliedEndOffset: number;
  /** The epoch that this node leads, if one of its records is committed below that offset. */
  readonly ledEpoch: (highWatermark: number) => Epoch | undefined;
}

/** Bytes that are read at a time. */
const READ_BYTES = 1024 * 1024;

export class CommitFeed {
  readonly #options: CommitFeedOptions;
  readonly #waiters = new CommitWaiters();
  #appliedEndOffset: number;
  #leaderEpoch: Epoch | undefined;
  /** Whether the listener has ever had everything below a high watermark of this run. */
  hasDelivered = false;

  constructor(options: CommitFeedOptions) {
    this.#options = options;
    this.#appliedEndOffset = options.appliedEndOffset;
  }

  /** The offset below which the listener has everything. */
  get appliedEndOffset(): number {
    return this.#appliedEndOffset;
  }

  /** Whether the listener acts as the controller. */
  get isLeading(): boolean {
    return this.#leaderEpoch !== undefined;
  }

  /**
   * Resolves when the listener has everything below an offset. Rejects with NOT_CONTROLLER if this
   * node stops leading first.
   */
  until(endOffset: number): Promise<void> {
    return this.#waiters.until(endOffset);
  }

  /** Passes on everything below the high watermark, and then resolves those who wait for it. */
  async deliver(highWatermark: number): Promise<void> {
    const { log, listener, ledEpoch } = this.#options;
    while (this.#appliedEndOffset < highWatermark) {
      const { lease } = await log.read({
        offset: this.#appliedEndOffset,
        upTo: highWatermark,
        bytesMax: READ_BYTES,
        minOneBatch: true,
      });
      assert(lease !== undefined, "Committed records are in the log", { highWatermark });
      try {
        const whole = wholeBatches(lease.bytes);
        this.#appliedEndOffset = whole.endOffset;
        listener.committed(whole.bytes, whole.endOffset);
      } finally {
        lease.release();
      }
    }
    this.hasDelivered = true;
    const epoch = ledEpoch(highWatermark);
    if (epoch !== undefined && epoch !== this.#leaderEpoch) {
      this.#leaderEpoch = epoch;
      listener.leads(epoch);
    }
    this.#waiters.reached(this.#appliedEndOffset);
  }

  /** Goes on after a snapshot of the leader, which replaces all earlier records. */
  restore(snapshot: LoadedSnapshot): void {
    this.#appliedEndOffset = snapshot.endOffset;
    this.#options.listener.restored(snapshot);
  }

  /** Called when this node stops leading. Rejects those who wait for commits. */
  resign(): void {
    if (this.#leaderEpoch === undefined) return;
    this.#leaderEpoch = undefined;
    this.#options.listener.leads(undefined);
    this.#waiters.refuse();
  }
}
