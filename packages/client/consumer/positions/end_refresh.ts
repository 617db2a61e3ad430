// Keeps the end offsets of partitions current while they are not fetched. Only a fetch would update
// them otherwise, so the lag would stop growing exactly when the application is blocked.

import { onAbort, type Timer } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import type { PartitionCursor } from "../fetched.ts";
import { askOffsets, OFFSET_TIMES, type OffsetOptions } from "../offsets.ts";

const INTERVAL_MS = 5000;

export class EndRefresh {
  readonly #cluster: Connections;
  readonly #partitions: ReadonlyMap<string, PartitionCursor>;
  readonly #options: OffsetOptions;
  /** Each partition's `fetchCount` at the last check. */
  readonly #fetchCounts = new WeakMap<PartitionCursor, number>();
  #timer: Timer | undefined;
  #unsubscribe: (() => void) | undefined;
  #isInFlight = false;

  constructor(
    cluster: Connections,
    partitions: ReadonlyMap<string, PartitionCursor>,
    options: OffsetOptions,
  ) {
    this.#cluster = cluster;
    this.#partitions = partitions;
    this.#options = options;
  }

  /** Runs for as long as there are partitions. */
  start(): void {
    const { clock, closedSignal } = this.#cluster;
    if (this.#timer !== undefined || this.#partitions.size === 0 || closedSignal.aborted) return;
    this.#unsubscribe = onAbort(closedSignal, () => this.stop());
    this.#timer = clock.schedule(INTERVAL_MS, () => {
      this.stop();
      this.start();
      if (!this.#isInFlight) void this.#refresh();
    });
  }

  stop(): void {
    this.#unsubscribe?.();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  async #refresh(): Promise<void> {
    const isStale = (one: PartitionCursor): boolean =>
      one.end !== undefined && this.#fetchCounts.get(one) === one.fetchCount;
    const all = [...this.#partitions.values()];
    const queries = all.filter(isStale).map((one) => {
      return { topic: one.topic, partition: one.partition, timestamp: OFFSET_TIMES.latest, one };
    });
    for (const one of all) this.#fetchCounts.set(one, one.fetchCount);
    if (queries.length === 0) return;
    this.#isInFlight = true;
    try {
      for (const [{ one }, found] of await askOffsets(this.#cluster, queries, this.#options)) {
        if (found instanceof Error) this.#cluster.noteFailure(found);
        else if (isStale(one)) one.end = found.offset;
      }
    } catch (error) {
      // The next fetch reports an error that persists.
      this.#cluster.noteFailure(error);
    } finally {
      this.#isInFlight = false;
    }
  }
}
