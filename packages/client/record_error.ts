// Tells which record a program, or a serde, could not cope with.

import { type TopicPartition, reason } from "@odradek/base";

export interface RecordPlace extends TopicPartition {
  readonly offset: number;
}

/** A record cannot be deserialized, or its handler failed. `cause` is the original error. */
export class RecordError extends Error {
  override readonly name = "RecordError";
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;

  constructor(what: string, { topic, partition, offset }: RecordPlace, cause: unknown) {
    super(`${what} ${topic}-${partition} at offset ${offset}: ${reason(cause)}`, { cause });
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
  }
}
