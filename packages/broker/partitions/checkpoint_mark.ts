// Hashes what checkpoint files say of the partitions, so that they are written only after a change.
// `Partitions.checkpointMark` computes the hash.

import type { Replica } from "../replica/replica.ts";

/** A hash of 53 bits over offsets. Idle nodes compute it often, so it allocates nothing. */
export class CheckpointMark {
  // FNV-1a twice, with different primes.
  #low = 0x811c9dc5;
  #high = 0x1000193;

  addPartition({ log, highWatermark }: Replica): void {
    this.add(log.recoveryPoint);
    this.add(highWatermark);
    this.add(log.compactedTo ?? -1);
    this.add(log.localStartOffset);
    if (log.tier?.isAttached) this.add(log.logStartOffset);
  }

  /** Adds a safe integer. */
  add(offset: number): void {
    const below = offset | 0;
    // Small offsets, the most frequent ones, skip the division: V8 would allocate its result.
    const above = below === offset ? below >> 31 : Math.floor(offset / 2 ** 32) | 0;
    this.#low = Math.imul(Math.imul(this.#low ^ below, 0x01000193) ^ above, 0x01000193);
    this.#high = Math.imul(Math.imul(this.#high ^ below, 0x85ebca6b) ^ above, 0xc2b2ae35);
    this.#high ^= this.#high >>> 15;
  }

  get value(): number {
    return (this.#high >>> 11) * 2 ** 32 + (this.#low >>> 0);
  }
}
