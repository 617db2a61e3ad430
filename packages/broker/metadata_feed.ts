// The metadata as one thread of a broker follows it: committed batches fold into its own image, and
// the thread's partitions follow the image. What was applied counts when both have.

import { reason } from "@odradek/base";
import {
  applyBatch,
  type ClusterImage,
  EMPTY_STATE,
  metadataBatches,
  type MetadataSnapshot,
  type MetadataState,
  snapshotState,
} from "@odradek/metadata";

export interface MetadataFeedOptions {
  /** Brings what depends on the image to it; one call after the other, the newest image each. */
  readonly apply: (image: ClusterImage) => Promise<void>;
  /** Everything below this offset is applied. */
  readonly applied: (endOffset: number) => void;
  /** A batch could not be read: it is left out, and the rest goes on. */
  readonly warn: (message: string, error: unknown) => void;
}

export class MetadataFeed {
  readonly #options: MetadataFeedOptions;
  #state: MetadataState = EMPTY_STATE;
  #applied: ClusterImage = EMPTY_STATE.image;
  #isApplying = false;
  /** The end of the state given to `startFrom`. */
  #skipsUntil = -1;
  /** By the offset that they wait for. */
  #waiting: { readonly endOffset: number; readonly resolve: () => void }[] = [];
  /** Batches that could not be applied. */
  errors = 0;

  constructor(options: MetadataFeedOptions) {
    this.#options = options;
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

  /** Everything received so far, an open transaction included. */
  get state(): MetadataState {
    return this.#state;
  }

  /**
   * Starts from the state of another thread that gets the same batches. Those that the state
   * already contains are skipped.
   */
  startFrom(state: MetadataState): void {
    this.#state = state;
    this.#skipsUntil = state.image.endOffset;
    void this.#apply();
  }

  /** Committed batches, in order, each once. */
  follow(bytes: Uint8Array, endOffset: number): void {
    if (endOffset <= this.#skipsUntil) return;
    try {
      for (const batch of metadataBatches(bytes)) this.#state = applyBatch(this.#state, batch);
    } catch (error) {
      this.errors++;
      const message = `Metadata below offset ${endOffset} could not be applied: ${reason(error)}`;
      this.#options.warn(message, error);
      const image = { ...this.#state.image, endOffset };
      this.#state = { ...this.#state, image };
    }
    void this.#apply();
  }

  /** Takes the place of everything before; the batches behind it follow. */
  restore(snapshot: MetadataSnapshot): void {
    const { endOffset } = snapshot;
    if (endOffset <= this.#skipsUntil) return;
    try {
      this.#state = snapshotState(snapshot);
    } catch (error) {
      this.errors++;
      const what = `The metadata snapshot below offset ${endOffset}`;
      this.#options.warn(`${what} could not be applied: ${reason(error)}`, error);
      this.#state = { ...this.#state, image: { ...this.#state.image, endOffset } };
    }
    void this.#apply();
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
