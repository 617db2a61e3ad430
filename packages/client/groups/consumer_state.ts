// What a program can see of its group consumer, and where it can have it read on.

import type { TopicPartition } from "@odradek/base";
import type { StartOffset } from "../consumer/record.ts";

/** A partition assigned to this member. Its fields are undefined until they are known. */
export interface AssignedPartition extends TopicPartition {
  /** The next offset to consume; all earlier records count as processed. */
  readonly offset: number | undefined;
  /** Consumer lag in offsets, as of the last fetch response. */
  readonly lag: number | undefined;
}

/** A seek target. An omitted `topic` or `partition` matches all assigned ones. */
export interface SeekPosition extends Partial<TopicPartition> {
  readonly offset: StartOffset;
}

export type ConsumerHealth =
  /** The application is not consuming. */
  | "idle"
  /** The consumer is waiting for its assignment. */
  | "joining"
  | "reading"
  /** Processing is taking too long. Other members own the partitions until it finishes. */
  | "late"
  /** No broker is responding. The consumer keeps retrying. */
  | "unreachable"
  /** The consumer is closed, or an error has stopped it. */
  | "ended";
