// What transactions need of a group consumer whose offsets they commit. It goes by a symbol, since
// programs have no use for it.

import type { Coordinator } from "../cluster/coordinator.ts";
import type { Committer, GroupOffset } from "./offsets.ts";

export const READING: unique symbol = Symbol("reading");

export interface GroupReading {
  /** The group's, on a connection where no join is waited for. */
  readonly coordinator: Coordinator;
  /** Whether the consumer is closed, so that it reads nothing again. */
  readonly isClosed: boolean;
  /** Whether the consumer also commits by itself, outside of transactions. */
  readonly commitsItself: boolean;
  /** Throws BrokerRefused if the partitions are other members' now. */
  committer(): Committer;
  /** The uncommitted offsets of all records that the loop has received, including the last. */
  offsets(): GroupOffset[];
  /** Adds the leader epoch, if the offset follows the last record that was read. */
  withEpoch(offset: GroupOffset): GroupOffset;
  /** A transaction has committed these offsets. */
  committed(offsets: readonly GroupOffset[]): void;
  /** The group has refused them. */
  refused(error: unknown): void;
  /** Reads on from the committed offsets: what was read since comes again. */
  goBack(): void;
}

/** A consumer whose offsets a transaction can commit. */
export interface GroupReader {
  readonly [READING]: GroupReading;
}
