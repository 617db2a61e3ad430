// Classifies the error of a processor's transaction. Pure.

import type { ErrorName } from "@odradek/protocol/errors";
import { BrokerRefused, ClusterClosed, isTurnedAway } from "../refused.ts";

export type CommitFailure =
  /** The broker rejects one of the records, and would accept the others. */
  | "too large"
  | "invalid"
  /** A topic or partition does not exist, but may be created. */
  | "unroutable"
  /** No retry can succeed without a change to the application or the cluster. */
  | "fatal"
  | "retriable";

const FAILURES: Partial<Record<ErrorName, CommitFailure>> = {
  MESSAGE_TOO_LARGE: "too large",
  RECORD_LIST_TOO_LARGE: "too large",
  INVALID_RECORD: "invalid",
  INVALID_TIMESTAMP: "invalid",
  INVALID_TOPIC_EXCEPTION: "invalid",
  UNKNOWN_TOPIC_OR_PARTITION: "unroutable",
  CLUSTER_AUTHORIZATION_FAILED: "fatal",
  GROUP_AUTHORIZATION_FAILED: "fatal",
  TOPIC_AUTHORIZATION_FAILED: "fatal",
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: "fatal",
  FENCED_INSTANCE_ID: "fatal",
  INVALID_TRANSACTION_TIMEOUT: "fatal",
  POLICY_VIOLATION: "fatal",
  UNSUPPORTED_VERSION: "fatal",
};

/** TransactionError and SendAllError wrap the decisive error, so this follows the causes. */
export function commitFailureOf(error: unknown): CommitFailure {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof ClusterClosed || isTurnedAway(cause)) return "fatal";
    if (cause instanceof BrokerRefused) return FAILURES[cause.error] ?? "retriable";
  }
  return "retriable";
}
