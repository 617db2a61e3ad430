// The calls with which reactor 0 moves partitions from one reactor to another (`move.ts`).

import type { PartitionRef } from "@odradek/base";
import type { PartitionHandover } from "../../partitions/opening/handover.ts";
import type { OwnerChange } from "../ownership.ts";

/** Addresses a call to a reactor. */
export interface ReactorAddress {
  readonly thread: number;
}

/** Partitions with the same current and the same next owner. */
export interface Move {
  readonly partitions: readonly PartitionRef[];
  readonly from: number;
  readonly to: number;
}

/** No call waits for metadata, so a reactor that is busy applying it cannot prolong a move. */
export interface MoveService {
  /**
   * Samples the appends of a reactor, and returns partitions that together have about `share` of
   * them, from 0 to 1.
   */
  busiest(reactor: ReactorAddress, share: number): Promise<readonly PartitionRef[]>;
  /** On the owner: returns the partitions that are healthy and not used by a long-running job. */
  movable(reactor: ReactorAddress, move: Move): Promise<readonly PartitionRef[]>;
  /**
   * On every reactor: holds back new writes to the partitions until `finish`. Resolves with true
   * once the owner has started all earlier calls of this reactor.
   */
  hold(reactor: ReactorAddress, move: Move): Promise<boolean>;
  /** On the owner: resolves when the partitions are quiescent, or after `timeoutMs`. */
  drain(reactor: ReactorAddress, move: Move, timeoutMs: number): Promise<void>;
  /**
   * On the next owner: takes over the partitions that are quiescent. Resolves with undefined, and
   * changes nothing, unless both reactors have applied exactly the same metadata.
   */
  acquire(reactor: ReactorAddress, move: Move): Promise<OwnerChange | undefined>;
  /** On the owner, called by `acquire`: gives the partitions up. Undefined as for `acquire`. */
  release(
    reactor: ReactorAddress,
    move: Move,
    metadataEnd: number,
  ): Promise<readonly PartitionHandover[] | undefined>;
  /** On every reactor: records the outcome, and sends the held writes to their owners. */
  finish(reactor: ReactorAddress, change: OwnerChange | undefined): Promise<void>;
}
