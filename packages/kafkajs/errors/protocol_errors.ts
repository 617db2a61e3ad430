// Broker error codes as kafkajs errors: the same types, codes and `retriable` flags.

import { type ErrorName, errorName, errors } from "@odradek/protocol/errors";
import { KafkaJSProtocolError } from "./errors.ts";
import { MATCHED_MESSAGES, OWN_MESSAGES } from "./protocol_messages.ts";

/** Types whose names Kafka has changed since. */
const TYPES: Partial<Record<ErrorName, string>> = {
  UNKNOWN_SERVER_ERROR: "UNKNOWN",
  NOT_LEADER_OR_FOLLOWER: "NOT_LEADER_FOR_PARTITION",
  COORDINATOR_LOAD_IN_PROGRESS: "GROUP_LOAD_IN_PROGRESS",
  COORDINATOR_NOT_AVAILABLE: "GROUP_COORDINATOR_NOT_AVAILABLE",
  NOT_COORDINATOR: "NOT_COORDINATOR_FOR_GROUP",
};

/** Errors that are newer than kafkajs, and what brokers return to older clients instead. */
const OLDER: Partial<Record<ErrorName, ErrorName>> = {
  PRODUCER_FENCED: "INVALID_PRODUCER_EPOCH",
  UNKNOWN_TOPIC_ID: "UNKNOWN_TOPIC_OR_PARTITION",
  INCONSISTENT_TOPIC_ID: "UNKNOWN_TOPIC_OR_PARTITION",
};

/**
 * The error for a code. It has no `cause`, because applications follow causes to find it.
 * `detail` is the broker's error message, for the calls in which kafkajs passes it on.
 */
export function protocolError(given: number, detail?: string): KafkaJSProtocolError {
  const newest = errorName(given);
  const name = OLDER[newest] ?? newest;
  const { code, retriable, message } = errors[name];
  const parts = {
    type: TYPES[name] ?? name,
    code,
    retriable,
    message: detail ?? MATCHED_MESSAGES[name] ?? OWN_MESSAGES[name] ?? message,
  };
  return new KafkaJSProtocolError(parts);
}
