// What transactions need of a group consumer whose offsets they commit. It goes by a symbol, since
// programs have no use for it.

import type { TopicPartition } from "@odradek/base";
import type { Coordinator } from "../cluster/coordinator.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import type { Committer, GroupOffset } from "./offsets.ts";
import type { DeadLetter } from "./running/dead_letters.ts";

export const READING: unique symbol = Symbol("reading");

export interface GroupReading {
  /** The group's, on a connection where no join is waited for. */
  readonly coordinator: Coordinator;
  /** Whether the consumer is closed, so that it reads nothing again. */
  readonly isClosed: boolean;
  /** Whether the consumer also commits by itself, outside of transactions. */
  readonly commitsItself: boolean;
  /** The number of batches or records that `batches` and `consume` have yielded. */
  readonly deliveries: number;
  /** Whether the body of such a loop is running. */
  readonly isProcessing: boolean;
  /** Like `offsets`, but also during `run`, where they end at the first unprocessed record. */
  positions(): GroupOffset[];
  /** Throws BrokerRefused if the partitions are other members' now. */
  committer(): Committer;
  /** Whether a rejected commit can be retried, because only the member epoch has changed. */
  hasStaleEpoch?(error: unknown): boolean;
  /** The uncommitted offsets of all records that the loop has received, including the last. */
  offsets(): GroupOffset[];
  /** Adds the leader epoch, if the offset follows the last record that was read. */
  withEpoch(offset: GroupOffset): GroupOffset;
  /**
   * This broker has accepted offsets in a transaction. The member may still be connected to a
   * former coordinator that is cut off, and would rewind to the outdated offsets that it reports.
   */
  acceptedBy?(node: number): void;
  /** A transaction has committed these offsets. */
  committed(offsets: readonly GroupOffset[]): void;
  /** The coordinator has rejected them. An error of an earlier generation is ignored. */
  refused(error: unknown): void;
  /** Reads on from the committed offsets: what was read since comes again. */
  goBack(): void;
}

/** A consumer whose offsets a transaction can commit. */
export interface GroupReader {
  readonly [READING]: GroupReading;
}

/** The key of an internal option of `run`, with which a caller commits the results itself. */
export const SINK: unique symbol = Symbol("sink");

/**
 * `done` and `deadLetter` are called in the tick in which the record becomes processed, and never
 * after `onRebalance` has reported the partition as revoked or lost. An error fails the run.
 */
export interface RecordSink {
  /** Attempts to commit the position of a partition. */
  commit(which: TopicPartition): Promise<void>;
  /** `result` is what the handler has returned or resolved with. */
  done(record: ConsumerRecord, result: unknown): void;
  /** Replaces the write to the topic `deadLetters`. */
  deadLetter(letter: DeadLetter): void;
}

export interface SinkOption {
  readonly [SINK]?: RecordSink | undefined;
}
