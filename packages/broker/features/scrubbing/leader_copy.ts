// Reads the leader's copy of a partition for a repair. It fetches as a follower, so it needs no
// more permissions than replication, and works with any leader. The leader takes each fetch offset
// for the end of this replica's log: use it only while the replica is out of the ISR.

import { type Clock, Fault, sleep } from "@odradek/base";
import type { ErrorName } from "@odradek/protocol/errors";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import {
  EARLIEST,
  EARLIEST_LOCAL,
  type FollowedPartition,
  LATEST,
  type LeaderLink,
} from "../../replication/leader.ts";

export interface LeaderCopyOptions {
  readonly link: Pick<LeaderLink, "endOf" | "readAt">;
  readonly followed: FollowedPartition;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** A leader that throttles replication responds without records. */
const THROTTLED_BACKOFF_MS = 500;
const THROTTLED_ATTEMPTS_MAX = 120;

/** All methods reject with the leader's Refusal, or with Fault "network". */
export class LeaderCopy {
  readonly #options: LeaderCopyOptions;

  constructor(options: LeaderCopyOptions) {
    this.#options = options;
  }

  startOffset(): Promise<number> {
    return this.#options.link.endOf(this.#options.followed, EARLIEST);
  }

  /** The first offset that `batches` accepts. Earlier records are only in tiered storage. */
  localStartOffset(): Promise<number> {
    const { link, followed } = this.#options;
    return link.endOf(followed, followed.partition.log.tier ? EARLIEST_LOCAL : EARLIEST);
  }

  endOffset(): Promise<number> {
    return this.#options.link.endOf(this.#options.followed, LATEST);
  }

  /**
   * Yields the batches that hold the offsets [offset, endOffset). The bytes of a batch are valid
   * until the next one is requested. Throws Fault "corrupt" if the leader's copy is damaged too.
   */
  async *batches(offset: number, endOffset: number): AsyncGenerator<Batch> {
    let next = offset;
    while (next < endOffset) {
      for (const batch of await this.#fetch(next)) {
        if (!batch.isCrcValid() || batch.nextOffset <= next) throw damagedAt(next);
        if (batch.baseOffset >= endOffset) return;
        next = batch.nextOffset;
        yield batch;
      }
    }
  }

  /** Makes the leader record that this replica's log ends at an offset. */
  async reportEnd(offset: number): Promise<void> {
    try {
      await this.#options.link.readAt(this.#options.followed, offset);
    } catch (error) {
      // The leader has recorded the offset in these cases too.
      if (!isRefusal(error, "OFFSET_MOVED_TO_TIERED_STORAGE", "CORRUPT_MESSAGE")) throw error;
    }
  }

  async #fetch(offset: number): Promise<Batch[]> {
    const { link, followed, clock, signal } = this.#options;
    for (let attempt = 0; attempt < THROTTLED_ATTEMPTS_MAX; attempt++) {
      signal.throwIfAborted();
      const bytes = await link.readAt(followed, offset).catch((error: unknown) => {
        throw isRefusal(error, "CORRUPT_MESSAGE") ? damagedAt(offset) : error;
      });
      const batches = [...readBatches(bytes)];
      if (batches.length > 0) return batches;
      await sleep(clock, THROTTLED_BACKOFF_MS, signal);
    }
    throw new Fault("network", `The leader returns no records at offset ${offset}`);
  }
}

function isRefusal(error: unknown, ...names: readonly ErrorName[]): boolean {
  return error instanceof Refusal && names.includes(error.error);
}

function damagedAt(offset: number): Fault {
  return new Fault("corrupt", `The leader's copy is damaged at offset ${offset}`);
}
