// Counts the cluster's partitions for the gauges. That also keeps the index of topics current, so
// that this node can take over without building it.

import type { Clock } from "@odradek/base";
import { runInSlices } from "@odradek/base/async/slices";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import { type PartitionSummary, partitionSummary } from "@odradek/metadata/topic_index";

/** A count that needed several slices is followed by this pause, so that decisions have the CPU. */
const PAUSE_MS = 1000;
/** A longer count is followed by this multiple of its duration, up to a usual scrape interval. */
const PAUSE_FACTOR = 5;
const PAUSE_MS_MAX = 10_000;

export class PartitionCounts {
  readonly #clock: Clock;
  #latest: PartitionSummary | undefined;
  /** When the next count may begin, in monotonic ms. Infinity while one is in progress. */
  #nextMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** After a change that takes more than one slice to count, returns the previous result. */
  of(image: ClusterImage): PartitionSummary | undefined {
    const startMs = this.#clock.monotonic();
    if (startMs < this.#nextMs) return this.#latest;
    this.#nextMs = Number.POSITIVE_INFINITY;
    let isSliced = false;
    const done = (summary: PartitionSummary): void => {
      const nowMs = this.#clock.monotonic();
      const pauseMs = Math.min(Math.max(PAUSE_MS, PAUSE_FACTOR * (nowMs - startMs)), PAUSE_MS_MAX);
      this.#latest = summary;
      this.#nextMs = isSliced ? nowMs + pauseMs : nowMs;
    };
    void runInSlices(count(image, done), this.#clock);
    isSliced = true;
    return this.#latest;
  }
}

/** A callback, unlike a promise, delivers a result of the first slice in the caller's turn. */
function* count(image: ClusterImage, done: (summary: PartitionSummary) => void): Steps {
  done(yield* partitionSummary(image));
}
