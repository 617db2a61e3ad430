// Sends a reactor's calls on share partitions to the owners of their partitions. Every such call
// changes state that moves with the partition, so all of them wait for the end of a move.

import type { PartitionRef } from "@odradek/base";
import { type CallOutcome, isRefused } from "../../calls/refused.ts";
import type { Outcomes } from "../../partitions/service.ts";
import {
  type AcquireOptions,
  type Acquisition,
  nothingAcquired,
  optionsAfter,
  type ShareService,
} from "../../features/share/partitions/service.ts";
import type { Ownership } from "../ownership.ts";
import type { PartitionRouter } from "./partition_router.ts";

export interface ShareRouterOptions {
  /** The number of this reactor. */
  readonly index: number;
  readonly ownership: Pick<Ownership, "ownerOf">;
  readonly moves: Pick<PartitionRouter, "afterMoves">;
  /** The share partitions of this reactor. */
  readonly own: ShareService;
  /** Those of all reactors, routed by `ownership`. */
  readonly all: ShareService;
}

export class ShareRouter implements ShareService {
  readonly #options: ShareRouterOptions;

  constructor(options: ShareRouterOptions) {
    this.#options = options;
  }

  readonly acquire: ShareService["acquire"] = (calls, options) =>
    this.#options.moves.afterMoves(calls, () =>
      this.#ownsAll(calls)
        ? this.#options.own.acquire(calls, options)
        : this.#inTurn(calls, options),
    );

  readonly acknowledge: ShareService["acknowledge"] = (calls, member) =>
    this.#options.moves.afterMoves(calls, () => this.#serviceFor(calls).acknowledge(calls, member));

  readonly leave: ShareService["leave"] = (calls, options) =>
    this.#options.moves.afterMoves(calls, () => this.#serviceFor(calls).leave(calls, options));

  readonly locks: ShareService["locks"] = (calls, group) =>
    this.#options.moves.afterMoves(calls, () => this.#serviceFor(calls).locks(calls, group));

  /** A wait that a move interrupts ends, because the old owner drops its share partitions. */
  readonly waitForRecords: ShareService["waitForRecords"] = (calls, options) =>
    this.#serviceFor(calls).waitForRecords(calls, options);

  /** Acquiring cannot be undone like a read, so each reactor gets what the earlier ones left. */
  async #inTurn(
    calls: readonly PartitionRef[],
    first: AcquireOptions,
  ): Promise<Outcomes<Acquisition>> {
    const { moves, all } = this.#options;
    const results = new Map<PartitionRef, CallOutcome<Acquisition>>();
    let options: AcquireOptions | undefined = first;
    try {
      for (let left = calls; options !== undefined && left.length > 0;) {
        const current = options;
        let part = left;
        const outcomes = await moves.afterMoves(left, () => {
          const owner = this.#ownerOf(left[0] as PartitionRef);
          part = left.filter((call) => this.#ownerOf(call) === owner);
          return all.acquire(part, current);
        });
        for (const [i, outcome] of outcomes.entries()) {
          results.set(part[i] as PartitionRef, outcome);
          options &&= optionsAfter(options, outcome);
        }
        left = left.filter((call) => !results.has(call));
      }
    } catch (error) {
      for (const outcome of results.values()) if (!isRefused(outcome)) outcome.lease?.release();
      throw error;
    }
    return calls.map((call) => results.get(call) ?? nothingAcquired("read"));
  }

  #ownerOf({ topicId, partition }: PartitionRef): number {
    return this.#options.ownership.ownerOf(topicId, partition);
  }

  #ownsAll(calls: readonly PartitionRef[]): boolean {
    return calls.every((call) => this.#ownerOf(call) === this.#options.index);
  }

  #serviceFor(calls: readonly PartitionRef[]): ShareService {
    return this.#ownsAll(calls) ? this.#options.own : this.#options.all;
  }
}
