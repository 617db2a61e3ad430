// Follows the metadata log on one thread of a broker: applies committed batches to the thread's
// image, in slices, and passes the new images to its listener. An offset counts as applied when the
// listener has finished with it. Readers never see part of a batch or of a snapshot.

import { type Clock, reason } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import {
  applyBatchInSteps,
  type ClusterImage,
  EMPTY_STATE,
  type MetadataSnapshot,
  type MetadataState,
} from "@odradek/metadata";
import { batchOf, readBatches } from "@odradek/protocol/records/batch";
import { TurnBudget } from "../calls/turn_budget.ts";

export interface MetadataFeedOptions {
  readonly clock: Clock;
  /** The listener. Calls do not overlap, and each gets the newest image. */
  readonly apply: (image: ClusterImage) => Promise<void>;
  /** Everything below this offset is applied. */
  readonly applied: (endOffset: number) => void;
  /** Called for each step of reading, so that a long one is not taken for a stall. */
  readonly stepped?: (() => void) | undefined;
  /** Reports metadata that cannot be applied. It is skipped. */
  readonly warn: (message: string, error: unknown) => void;
}

/** Committed batches of the metadata log, or a snapshot that replaces all before them. */
export type FeedMessage =
  | { readonly bytes: Uint8Array; readonly endOffset: number }
  | { readonly snapshot: MetadataSnapshot };

/** Replaces a message in the backlog, so that its bytes can be freed. */
const READ: FeedMessage = { bytes: new Uint8Array(0), endOffset: -1 };

export class MetadataFeed {
  readonly #options: MetadataFeedOptions;
  #state: MetadataState = EMPTY_STATE;
  #applied: ClusterImage = EMPTY_STATE.image;
  #isApplying = false;
  readonly #budget: TurnBudget;
  /** The messages that `#state` does not contain yet. The first one is being read. */
  readonly #backlog: FeedMessage[] = [];
  /** The end of the snapshot given to `startFrom`. */
  #skipsUntil = -1;
  /** By the offset that they wait for. */
  #waiting: { readonly endOffset: number; readonly resolve: () => void }[] = [];
  /** Batches that could not be applied. */
  errors = 0;

  constructor(options: MetadataFeedOptions) {
    this.#options = options;
    this.#budget = new TurnBudget(options.clock);
  }

  /** What depends on it has followed: a topic that it shows is served. */
  get image(): ClusterImage {
    return this.#applied;
  }

  /** Resolves when everything below an offset is applied; undefined: it is. */
  until(endOffset: number): Promise<void> | undefined {
    if (this.#applied.endOffset >= endOffset) return undefined;
    return new Promise((resolve) => this.#waiting.push({ endOffset, resolve }));
  }

  /** Resolves when there is a newer image. */
  async next(): Promise<undefined> {
    await this.until(this.#applied.endOffset + 1);
  }

  /** As far as it has come: what depends on it may not have followed yet. */
  get newest(): ClusterImage {
    return this.#state.image;
  }

  /** Whether exactly the metadata below an offset is applied, and no more is being applied. */
  isSettledAt(endOffset: number): boolean {
    return !this.#isApplying && this.#applied.endOffset === endOffset;
  }

  /**
   * Applies nothing while `work` runs, which gets the applied offset. Returns undefined without
   * running it if metadata is being applied, since that can take long.
   */
  async whilePaused<T>(work: (endOffset: number) => Promise<T>): Promise<T | undefined> {
    if (this.#isApplying) return undefined;
    this.#isApplying = true;
    try {
      return await work(this.#applied.endOffset);
    } finally {
      this.#isApplying = false;
      if (this.#state.image !== this.#applied) void this.#apply();
    }
  }

  /** Everything read so far, an open transaction included. */
  get state(): MetadataState {
    return this.#state;
  }

  /**
   * Starts from a snapshot of another thread that gets the same batches. Those that the snapshot
   * already contains are skipped.
   */
  startFrom(snapshot: MetadataSnapshot): void {
    this.restore(snapshot);
    this.#skipsUntil = snapshot.endOffset;
  }

  /** Committed batches, in order, each once. */
  follow(bytes: Uint8Array, endOffset: number): void {
    if (endOffset > this.#skipsUntil) this.#receive({ bytes, endOffset });
  }

  /** Replaces everything before; the batches after it follow. */
  restore(snapshot: MetadataSnapshot): void {
    if (snapshot.endOffset > this.#skipsUntil) this.#receive({ snapshot });
  }

  #receive(message: FeedMessage): void {
    if (this.#backlog.push(message) === 1) void this.#budget.run(this.#readBacklog());
  }

  *#readBacklog(): Steps {
    // An array iterator also visits the messages that arrive during a pause.
    for (const [i, message] of this.#backlog.entries()) {
      this.#backlog[i] = READ;
      try {
        const steps =
          "snapshot" in message
            ? this.#readSnapshot(message.snapshot)
            : this.#readBatches(message.bytes);
        for (const step of steps) {
          // Otherwise new batches would hide a listener that hangs.
          if (!this.#isApplying) this.#options.stepped?.();
          yield step;
        }
      } catch (error) {
        this.#skip(message, error);
      }
      void this.#apply();
    }
    this.#backlog.length = 0;
  }

  *#readBatches(bytes: Uint8Array): Steps {
    for (const batch of readBatches(bytes)) {
      if (batch.nextOffset > this.#skipsUntil)
        this.#state = yield* applyBatchInSteps(this.#state, batch);
    }
  }

  *#readSnapshot({ bytes, endOffset, epoch }: MetadataSnapshot): Steps {
    let state = EMPTY_STATE;
    for (const batch of readBatches(bytes)) {
      // A record with a view of the snapshot would keep all of it in memory.
      state = yield* applyBatchInSteps(state, batchOf(new Uint8Array(batch.bytes)));
    }
    this.#state = { ...state, image: { ...state.image, endOffset, epoch } };
  }

  #skip(message: FeedMessage, error: unknown): void {
    const isSnapshot = "snapshot" in message;
    const { endOffset } = isSnapshot ? message.snapshot : message;
    const what = `${isSnapshot ? "The metadata snapshot" : "Metadata"} below offset ${endOffset}`;
    this.errors++;
    this.#options.warn(`${what} could not be applied: ${reason(error)}`, error);
    this.#state = { ...this.#state, image: { ...this.#state.image, endOffset } };
  }

  async #apply(): Promise<void> {
    if (this.#isApplying) return;
    this.#isApplying = true;
    try {
      let image: ClusterImage;
      do {
        image = this.#state.image;
        await this.#options.apply(image);
        this.#applied = image;
        this.#wake();
        this.#options.applied(image.endOffset);
      } while (image !== this.#state.image);
    } finally {
      this.#isApplying = false;
    }
  }

  #wake(): void {
    const due = this.#waiting.filter(({ endOffset }) => endOffset <= this.#applied.endOffset);
    if (due.length === 0) return;
    this.#waiting = this.#waiting.filter(({ endOffset }) => endOffset > this.#applied.endOffset);
    for (const { resolve } of due) resolve();
  }
}
