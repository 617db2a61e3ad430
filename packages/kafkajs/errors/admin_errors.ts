// Errors of the admin client: each says which items of a call were refused.

import type { DeleteGroupsResult } from "../types/groups.ts";
import { type ErrorSource, KafkaJSError, KafkaJSProtocolError } from "./errors.ts";

export interface KafkaJSDeleteGroupsErrorGroups {
  groupId: string;
  errorCode: number;
  error: KafkaJSError;
}

/** Some groups could not be deleted, or do not exist. */
export class KafkaJSDeleteGroupsError extends KafkaJSError {
  override name = "KafkaJSDeleteGroupsError";
  /** Only the groups that failed. */
  groups: DeleteGroupsResult[];

  constructor(source: ErrorSource, groups: KafkaJSDeleteGroupsErrorGroups[] = []) {
    super(source);
    this.groups = groups as DeleteGroupsResult[];
  }
}

export interface KafkaJSDeleteTopicRecordsErrorPartition {
  partition: number;
  offset: string;
  error: KafkaJSError;
}

export interface KafkaJSDeleteTopicRecordsErrorTopic {
  topic: string;
  partitions: KafkaJSDeleteTopicRecordsErrorPartition[];
}

/** Retriable if the errors of all its partitions are. */
export class KafkaJSDeleteTopicRecordsError extends KafkaJSError {
  override name = "KafkaJSDeleteTopicRecordsError";
  partitions: KafkaJSDeleteTopicRecordsErrorPartition[];

  constructor({ partitions }: KafkaJSDeleteTopicRecordsErrorTopic) {
    const refused = partitions.filter(({ error }) => error !== undefined && error !== null);
    const retriable = refused.every(({ error }) => error.retriable);
    super("Error while deleting records", { retriable });
    this.partitions = partitions;
  }
}

export class KafkaJSCreateTopicError extends KafkaJSProtocolError {
  override name = "KafkaJSCreateTopicError";
  topic: string;

  constructor(source: ErrorSource, topic: string) {
    super(source);
    this.topic = topic;
  }
}

export class KafkaJSAlterPartitionReassignmentsError extends KafkaJSProtocolError {
  override name = "KafkaJSAlterPartitionReassignmentsError";
  topic: string | undefined;
  partition: number | undefined;

  constructor(source: ErrorSource, topic?: string, partition?: number) {
    super(source);
    this.topic = topic;
    this.partition = partition;
  }
}
