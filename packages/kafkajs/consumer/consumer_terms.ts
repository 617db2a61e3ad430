// The configuration of a consumer with its defaults, which are those of kafkajs. All times in ms.

import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import type { PartitionAssigner } from "../types/assigners.ts";
import type { ConsumerConfig } from "../types/consumer.ts";
import { roundRobin } from "../assigners/round_robin.ts";

export interface ConsumerTerms {
  readonly groupId: string;
  readonly partitionAssigners: readonly PartitionAssigner[];
  readonly sessionTimeout: number;
  readonly rebalanceTimeout: number;
  readonly heartbeatInterval: number;
  readonly maxBytesPerPartition: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxWaitTimeInMs: number;
  readonly readUncommitted: boolean;
  readonly rackId: string | undefined;
}

/** Throws KafkaJSNonRetriableError for a configuration that cannot work. */
export function consumerTerms(config: ConsumerConfig): ConsumerTerms {
  const { groupId, sessionTimeout = 30_000, heartbeatInterval = 3000 } = config;
  if (!groupId) {
    throw new KafkaJSNonRetriableError("Consumer groupId must be a non-empty string.");
  }
  if (heartbeatInterval >= sessionTimeout) {
    const what = `Consumer heartbeatInterval (${heartbeatInterval}) must be lower than`;
    const remedy =
      "It is recommended to set heartbeatInterval to approximately a third of the sessionTimeout.";
    throw new KafkaJSNonRetriableError(`${what} sessionTimeout (${sessionTimeout}). ${remedy}`);
  }
  const { partitionAssigners = [roundRobin] } = config;
  for (const assigner of partitionAssigners) {
    if (typeof assigner === "function") continue;
    const remedy = "Pass a function, such as PartitionAssigners.roundRobin";
    throw new KafkaJSNonRetriableError(`Invalid partition assigner ${assigner}. ${remedy}`);
  }
  return {
    groupId,
    partitionAssigners,
    sessionTimeout,
    rebalanceTimeout: config.rebalanceTimeout ?? 60_000,
    heartbeatInterval,
    maxBytesPerPartition: config.maxBytesPerPartition ?? 1_048_576,
    minBytes: config.minBytes ?? 1,
    maxBytes: config.maxBytes ?? 10_485_760,
    maxWaitTimeInMs: config.maxWaitTimeInMs ?? 5000,
    readUncommitted: config.readUncommitted ?? false,
    rackId: config.rackId || undefined,
  };
}
