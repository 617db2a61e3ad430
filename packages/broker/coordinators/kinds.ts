// The kinds of coordinators in a broker, one entry for each.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { groupDriver } from "../groups/driver.ts";
import { groupsFold, type GroupTypes } from "../groups/fold.ts";
import { consumerGroupSettings, type GroupSettings } from "../groups/settings.ts";
import { streamsGroupSettings } from "../groups/streams/settings.ts";
import {
  type InternalTopic,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
} from "../internal_topics/definitions.ts";
import { transactionsFold } from "../transactions/fold.ts";
import { MarkerDriver } from "../transactions/markers/marker_driver.ts";
import type { TransactionSettings, TransactionTypes } from "../transactions/types.ts";
import type { Driver, DriverServices } from "./driver.ts";
import type { Fold, FoldTypes } from "./fold.ts";
import type { CoordinatorSettings } from "./runtime/settings.ts";

const MINUTE_MS = 60_000;
/** The time for which records are collected is chosen by the load. */
const AUTOMATIC = -1;
/** Kafka's number of no compression. */
const UNCOMPRESSED = 0;
/**
 * The least time that a new group waits for more members. Consumers that start together are some
 * milliseconds apart: the first would get all partitions, and have to give most of them back.
 */
const GATHERING_MS = 20;

/** Everything in which one kind of coordinator differs from others. */
export interface CoordinatorKind<T extends FoldTypes = FoldTypes> {
  /** The key type in FindCoordinator. */
  readonly keyType: number;
  /** The internal topic that keeps the state. */
  readonly topic: InternalTopic;
  readonly fold: Fold<T>;
  /** Creates the driver that all coordinators of this kind in a reactor share. */
  driver(services: DriverServices): Driver<T>;
  settings(config: ResolvedConfig): CoordinatorSettings<T["settings"]>;
}

/** The coordinators of groups, whose keys are group ids. */
export const GROUPS: CoordinatorKind<GroupTypes> = {
  keyType: 0,
  topic: OFFSETS_TOPIC,
  fold: groupsFold,
  driver: groupDriver,
  settings: groupSettings,
};

/** The coordinators of transactions, whose keys are transactional ids. */
export const TRANSACTIONS: CoordinatorKind<TransactionTypes> = {
  keyType: 1,
  topic: TRANSACTIONS_TOPIC,
  fold: transactionsFold,
  driver: (services) => new MarkerDriver(services),
  settings: transactionSettings,
};

export const COORDINATOR_KINDS: readonly CoordinatorKind[] = [GROUPS, TRANSACTIONS];

export function groupSettings(config: ResolvedConfig): CoordinatorSettings<GroupSettings> {
  return {
    lingerMs: config.value("group.coordinator.append.linger.ms"),
    commitTimeoutMs: config.value("offsets.commit.timeout.ms"),
    loadBytes: config.value("offsets.load.buffer.size"),
    codec: config.value("offsets.topic.compression.codec"),
    choresMs: config.value("offsets.retention.check.interval.ms"),
    decisions: {
      initialRebalanceDelayMs: Math.max(
        config.value("group.initial.rebalance.delay.ms"),
        GATHERING_MS,
      ),
      membersMax: config.value("group.max.size"),
      metadataLengthMax: config.value("offset.metadata.max.bytes"),
      retentionMs: config.value("offsets.retention.minutes") * MINUTE_MS,
      batchBytesMax: config.value("message.max.bytes"),
      consumer: consumerGroupSettings(config),
      streams: streamsGroupSettings(config),
    },
  };
}

function transactionSettings(config: ResolvedConfig): CoordinatorSettings<TransactionSettings> {
  return {
    lingerMs: AUTOMATIC,
    commitTimeoutMs: config.value("request.timeout.ms"),
    loadBytes: config.value("transaction.state.log.load.buffer.size"),
    codec: UNCOMPRESSED,
    choresMs: config.value("transaction.remove.expired.transaction.cleanup.interval.ms"),
    decisions: {
      timeoutCheckMs: config.value("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
      idExpirationMs: config.value("transactional.id.expiration.ms"),
    },
  };
}
