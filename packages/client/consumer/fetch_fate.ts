// Decides what a consumer does after a failed fetch or search for an offset. Pure.

import { Fault } from "@odradek/base";
import { BrokerRefused, mayRetry } from "../refused.ts";
import type { PartitionCursor } from "./fetched.ts";
import type { StartOffset } from "./record.ts";

export type FetchFate =
  /** The partition is asked for again, from whoever leads it then. */
  | "again"
  /** The same, with a warning: the error may be permanent. */
  | "again, told"
  /** The log has no such offset. */
  | "lost"
  /** The iteration throws the error. */
  | "final";

/** Follows Kafka's consumer, which does not go by the table of retriable errors alone. */
export function fetchFateOf(error: Error): FetchFate {
  switch (error instanceof BrokerRefused ? error.error : undefined) {
    case "OFFSET_OUT_OF_RANGE":
      return "lost";
    case "UNKNOWN_SERVER_ERROR":
      return "again, told";
    case "CORRUPT_MESSAGE":
      // It passes for producers, who send the batch again. Here it would stand still for ever.
      return "final";
    default:
      return mayRetry(error) ? "again" : "final";
  }
}

/** An error that stops consumption, with the partition and fetch that caused it. */
export interface FetchFailure extends Readonly<Pick<PartitionCursor, "key" | "fetchCount">> {
  readonly error: Error;
}

export function failureAt(one: PartitionCursor, error: Error): FetchFailure {
  return { error: withPlace(error, one), key: one.key, fetchCount: one.fetchCount };
}

/** Adds the partition, the offset and the remedy to an error. */
export function withPlace(error: Error, { topic, partition, position }: PartitionCursor): Error {
  const isFound = typeof position === "number";
  const from = isFound ? `at offset ${position}` : `from its ${textOf(position)} offset`;
  if (error instanceof BrokerRefused) {
    const what = `Cannot read ${topic}-${partition} ${from}: ${error.message}`;
    const isDamaged = error.error === "CORRUPT_MESSAGE";
    return new BrokerRefused(error.error, isDamaged ? `${what}. ${GO_ON_BEHIND}` : what);
  }
  const isDamaged = error instanceof Fault && error.kind === "corrupt";
  return isDamaged ? new Fault("corrupt", `${error.message}. ${GO_ON_BEHIND}`) : error;
}

function textOf(position: StartOffset): string {
  return position instanceof Date ? position.toISOString() : String(position);
}

const GO_ON_BEHIND = "To skip it, consume from a later offset, or commit one for the group";
