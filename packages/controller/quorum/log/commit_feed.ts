// Passes committed batches from the log to the listener, which is the controller: in order, each
// once. Also tells it when it becomes the active controller and when it stops being it.
//
// Raft does not wait for this: a follower goes on fetching and voting while it applies a backlog.

import { assert, type Clock, type Epoch } from "@odradek/base";
import { runInSlices } from "@odradek/base/async/slices";
import type { Steps } from "@odradek/base/steps";
import type { PartitionLog } from "@odradek/log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Committed } from "../../committed.ts";
import type { LoadedSnapshot } from "../../snapshots/load.ts";
import { wholeBatches } from "../control_batches.ts";
import { CommitWaiters } from "./commit_waiters.ts";
import type { StallWatch } from "./stall_watch.ts";

export interface CommitFeedOptions {
  readonly log: PartitionLog;
  readonly listener: Committed;
  /** The end of the snapshot that the listener has already. */
  readonly appliedEndOffset: number;
  /** The epoch that this node leads, if one of its records is committed below that offset. */
  readonly ledEpoch: (highWatermark: number) => Epoch | undefined;
  readonly clock: Clock;
  readonly disk: Pick<StallWatch, "watch">;
  /** Called if committed records cannot be read or applied: this node must stop. */
  readonly failed: (error: unknown) => void;
}

/** Bytes that are read at a time. */
const READ_BYTES = 1024 * 1024;

export class CommitFeed {
  readonly #options: CommitFeedOptions;
  readonly #waiters = new CommitWaiters();
  #appliedEndOffset: number;
  #highWatermark = 0;
  #delivering: Promise<void> | undefined;
  #leaderEpoch: Epoch | undefined;
  readonly #stopping = new AbortController();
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
    // The next leader may commit other records at these offsets.
    if (!this.isLeading) return Promise.reject(new Refusal("NOT_CONTROLLER"));
    return this.#waiters.until(endOffset);
  }

  /** Resolves when no delivery is in progress. */
  async idle(): Promise<void> {
    while (this.#delivering !== undefined) await this.#delivering;
  }

  /** Begins to pass on everything below the high watermark. */
  commitTo(highWatermark: number): void {
    this.#highWatermark = highWatermark;
    this.#delivering ??= this.#deliver();
  }

  async #deliver(): Promise<void> {
    const { signal } = this.#stopping;
    try {
      do await this.#deliverNext();
      while (this.#appliedEndOffset < this.#highWatermark);
      signal.throwIfAborted();
      this.#caughtUp();
    } catch (error) {
      if (!signal.aborted) this.#options.failed(error);
    } finally {
      this.#delivering = undefined;
    }
  }

  async #deliverNext(): Promise<void> {
    const { log, clock, disk } = this.#options;
    const { signal } = this.#stopping;
    const [offset, upTo] = [this.#appliedEndOffset, this.#highWatermark];
    if (offset >= upTo) return;
    const read = log.read({ offset, upTo, bytesMax: READ_BYTES, minOneBatch: true });
    // Raft goes on meanwhile, so it must learn of a hung read, or this node could lead in vain.
    const { lease } = await (read instanceof Promise ? disk.watch("read", read) : read);
    assert(lease !== undefined, "Committed records are in the log", { upTo });
    try {
      signal.throwIfAborted();
      await runInSlices(this.#apply(lease.bytes), clock, signal);
    } finally {
      lease.release();
    }
    // A read from the page cache does not return to the event loop.
    if (this.#appliedEndOffset < upTo) await new Promise<void>((resolve) => clock.soon(resolve));
  }

  *#apply(bytes: Uint8Array): Steps {
    const whole = wholeBatches(bytes);
    yield* this.#options.listener.committed(whole.bytes, whole.endOffset);
    this.#appliedEndOffset = whole.endOffset;
    this.#waiters.reached(whole.endOffset);
  }

  #caughtUp(): void {
    const { listener, ledEpoch } = this.#options;
    this.hasDelivered = true;
    const epoch = ledEpoch(this.#highWatermark);
    if (epoch === undefined || epoch === this.#leaderEpoch) return;
    this.#leaderEpoch = epoch;
    listener.leads(epoch);
  }

  /** Abandons the delivery in progress, and begins no other. */
  stop(): void {
    this.#stopping.abort();
    this.resign();
  }

  /** Continues after a snapshot of the leader, which replaces all earlier records. Must be idle. */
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
