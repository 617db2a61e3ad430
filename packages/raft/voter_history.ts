// Who votes, by the records of the log that say so (KIP-853). The newest counts, committed or not:
// so that two leaders never need majorities of voter sets that share nobody, the next one may only
// be written once it is committed. A log that is cut back gives up what it said.

import { assert, type Offset } from "@odradek/base";
import type { ReplicaKey, VoterSet } from "./voters.ts";

/**
 * A VotersRecord or, without an offset, the initial voters from the configuration or a snapshot.
 */
export interface VotersAt {
  readonly offset: Offset | undefined;
  readonly voters: VoterSet;
}

/** The voter sets of a log, in order. Immutable and never empty. */
export class VoterHistory {
  readonly #sets: readonly VotersAt[];

  constructor(sets: readonly VotersAt[]) {
    assert(sets.length > 0, "A voter history has at least one entry");
    this.#sets = sets;
  }

  static of(voters: VoterSet): VoterHistory {
    return new VoterHistory([{ offset: undefined, voters }]);
  }

  get latest(): VoterSet {
    return this.#newest.voters;
  }

  /** The offset of the newest VotersRecord; undefined if there is none. */
  get latestOffset(): Offset | undefined {
    return this.#newest.offset;
  }

  /** Whether a replica is a voter, or would be if an uncommitted voter change were truncated. */
  mayNeed(replica: ReplicaKey): boolean {
    return this.#sets.some(({ voters }) => voters.has(replica));
  }

  append(set: VotersAt): VoterHistory {
    return new VoterHistory([...this.#sets, set]);
  }

  /** Returns the history of the log truncated to this offset. */
  truncate(endOffset: Offset): VoterHistory {
    const left = this.#sets.filter(({ offset }) => offset === undefined || offset < endOffset);
    return left.length === this.#sets.length ? this : new VoterHistory(left);
  }

  /** Returns the history without the voter sets before the newest committed one. */
  committed(highWatermark: Offset): VoterHistory {
    const newest = this.#sets.findLastIndex(({ offset }) => (offset ?? -1) < highWatermark);
    return newest <= 0 ? this : new VoterHistory(this.#sets.slice(newest));
  }

  get #newest(): VotersAt {
    const newest = this.#sets.at(-1);
    assert(newest !== undefined, "A history of voters is never empty");
    return newest;
  }
}
