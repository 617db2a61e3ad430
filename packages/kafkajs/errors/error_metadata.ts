// What errors are made with, beside their text.

import type { PartitionMetadata } from "../types/cluster.ts";

export interface KafkaJSErrorMetadata {
  /** Default: true. */
  retriable?: boolean;
  topic?: string;
  partitionId?: number;
  metadata?: PartitionMetadata;
}

export interface KafkaJSOffsetOutOfRangeMetadata {
  topic: string;
  partition: number;
}

export interface KafkaJSNumberOfRetriesExceededMetadata {
  retryCount: number;
  /** The backoff that would have preceded the next attempt, in ms. */
  retryTime: number;
}

export interface KafkaJSConnectionErrorMetadata {
  /** As `host:port`. */
  broker?: string;
  /** The OS error code, such as ECONNREFUSED. */
  code?: string | undefined;
}

/** When a request was created and sent, in epoch ms. */
export interface KafkaJSRequestTimeoutErrorMetadata {
  broker: string;
  clientId?: string;
  correlationId: number;
  createdAt: number;
  sentAt: number;
  /** Time from creation to sending, in ms. */
  pendingDuration: number;
}

export interface KafkaJSTopicMetadataNotLoadedMetadata {
  topic: string;
}

export interface KafkaJSStaleTopicMetadataAssignmentMetadata {
  topic: string;
  unknownPartitions: PartitionMetadata[];
}

export interface KafkaJSServerDoesNotSupportApiKeyMetadata {
  apiKey: number;
  apiName: string;
}
