// Keeps compaction from removing a value in favour of a record that a restore will abort. From
// before a point's cut until its upload, a leader compacts only what was stable before the cut.

import type { Clock, Timer } from "@odradek/base";
import type { Replica } from "../../replica/replica.ts";

/** Holds end if a backup makes no progress for this long, as during an outage of the store. */
const STALL_MS = 1_800_000;

export class CompactionHolds {
  readonly #clock: Clock;
  readonly #held = new Set<Replica>();
  #expiry: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  hold(replica: Replica): void {
    if (!compactsTransactions(replica)) return;
    replica.compactionLimit = replica.lastStableOffset;
    this.#held.add(replica);
    this.renew();
  }

  /** Without a hold, as on a new leader, any closed segment may have been compacted. */
  mayHavePassed(replica: Replica, offset: number): boolean {
    if (replica.compactionLimit <= offset || !compactsTransactions(replica)) return false;
    return (replica.log.segments.at(-1)?.baseOffset ?? 0) > offset;
  }

  renew(): void {
    this.#expiry?.cancel();
    if (this.#held.size > 0) this.#expiry = this.#clock.schedule(STALL_MS, () => this.releaseAll());
  }

  release(replica: Replica): void {
    replica.compactionLimit = Number.POSITIVE_INFINITY;
    this.#held.delete(replica);
    this.renew();
  }

  releaseAll(): void {
    for (const replica of this.#held) this.release(replica);
  }
}

function compactsTransactions({ config, log }: Replica): boolean {
  if (!config.cleanup.compact) return false;
  return log.producers
    .all()
    .some((one) => one.coordinatorEpoch >= 0 || one.transactionFirstOffset >= 0);
}
