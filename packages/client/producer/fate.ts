// Decides what happens to a batch that a broker has refused or not answered. Pure.

import type { ErrorName } from "@odradek/protocol/errors";
import { BrokerRefused, mayRetry } from "../refused.ts";

export type Fate =
  /** It is in the log already. */
  | "delivered"
  /** It is sent once more, as it is. */
  | "again"
  /** It is sent once more, in a new epoch. */
  | "renumbered"
  /** It is sent once more, under another producer id. */
  | "renamed"
  /** Its records are sent once more, in smaller batches (KIP-126). */
  | "split"
  /** One of its records is at fault: it goes again in two, so that the others get through. */
  | "halved"
  | "given up";

/** The broker does not know the producer any more, or knows a newer one. */
const IDENTITY_LOST: readonly ErrorName[] = [
  "UNKNOWN_PRODUCER_ID",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
];
/** The batch is too large for the topic or for a segment. */
const TOO_LARGE: readonly ErrorName[] = ["MESSAGE_TOO_LARGE", "RECORD_LIST_TOO_LARGE"];
/** A single record spoils its batch. */
const SPOILED: readonly ErrorName[] = ["INVALID_RECORD", "INVALID_TIMESTAMP"];
/**
 * Errors that a broker returns before it appends anything. After any other, the batch may be in the
 * log: a leader that is replaced while a batch waits for the followers returns
 * NOT_LEADER_OR_FOLLOWER, and the next leader may have the batch.
 */
const NEVER_WRITTEN: readonly ErrorName[] = [
  ...IDENTITY_LOST,
  ...TOO_LARGE,
  ...SPOILED,
  "CORRUPT_MESSAGE",
  "LEADER_NOT_AVAILABLE",
  "NOT_ENOUGH_REPLICAS",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "UNKNOWN_TOPIC_ID",
  "UNKNOWN_TOPIC_OR_PARTITION",
];

export interface BatchCircumstances {
  /** A batch before it is not in the log, so that this one could not be taken. */
  readonly isOneMissing: boolean;
  /** How many records the batch has. */
  readonly recordCount: number;
  /** Several calls have brought the records. */
  readonly isShared?: boolean;
  /** Only the transaction's coordinator gives it another id or epoch. */
  readonly isTransactional?: boolean;
}

export function fateOf(
  error: Error,
  { isOneMissing, recordCount, isShared, isTransactional = false }: BatchCircumstances,
): Fate {
  if (error instanceof BrokerRefused) {
    if (error.error === "DUPLICATE_SEQUENCE_NUMBER") return "delivered";
    if (error.error === "OUT_OF_ORDER_SEQUENCE_NUMBER") {
      // With nothing missing before it, the log has lost what the broker had taken.
      if (isOneMissing) return "again";
      return isTransactional ? "given up" : "renumbered";
    }
    if (IDENTITY_LOST.includes(error.error)) return isTransactional ? "given up" : "renamed";
    if (isTooLarge(error) && recordCount > 1) return "split";
    // A transaction needs all of them.
    if (isShared && !isTransactional && SPOILED.includes(error.error)) return "halved";
  }
  return mayRetry(error) ? "again" : "given up";
}

export function isTooLarge(error: Error): error is BrokerRefused {
  return error instanceof BrokerRefused && TOO_LARGE.includes(error.error);
}

/** Whether the records may be in the log although the broker has not said so. */
export function isUncertain(error: Error): boolean {
  return !(error instanceof BrokerRefused) || !NEVER_WRITTEN.includes(error.error);
}
