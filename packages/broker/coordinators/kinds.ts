// The kinds of coordinators in a broker, one entry for each.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { CLUSTER, type Operation, type Resource } from "@odradek/network";
import type { ErrorName } from "@odradek/protocol/errors";
import { groupDriver } from "../groups/driver.ts";
import { groupsFold, type GroupTypes } from "../groups/fold.ts";
import { consumerGroupSettings, type GroupSettings } from "../groups/settings.ts";
import { shareGroupSettings } from "../groups/share/settings.ts";
import { streamsGroupSettings } from "../groups/streams/settings.ts";
import {
  type InternalTopic,
  OFFSETS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTIONS_TOPIC,
} from "../internal_topics/definitions.ts";
import { shareDriver } from "../share/coordinator/driver.ts";
import { shareFold } from "../share/coordinator/fold.ts";
import type { ShareCoordinatorSettings, ShareTypes } from "../share/coordinator/types.ts";
import { parseShareKey, shareKeyOf } from "../share/key.ts";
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

/** How FindCoordinator treats the keys of one kind of coordinator. */
export interface KeyLookup {
  /** The first version of the request that may use the key type. */
  readonly since: number;
  /** The caller needs this permission on `resource(key)`, and gets `denial` without it. */
  readonly operation: Operation;
  resource(key: string): Resource;
  readonly denial: ErrorName;
  /** The form of a key that is hashed. Throws Refusal if the key is invalid. Default: the key. */
  normalize?(key: string): string;
}

/** Everything in which one kind of coordinator differs from others. */
export interface CoordinatorKind<T extends FoldTypes = FoldTypes> {
  /** The key type in FindCoordinator. */
  readonly keyType: number;
  readonly lookup: KeyLookup;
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
  lookup: {
    since: 0,
    operation: "Describe",
    resource: (name) => ({ type: "Group", name }),
    denial: "GROUP_AUTHORIZATION_FAILED",
  },
  topic: OFFSETS_TOPIC,
  fold: groupsFold,
  driver: groupDriver,
  settings: groupSettings,
};

/** The coordinators of transactions, whose keys are transactional ids. */
export const TRANSACTIONS: CoordinatorKind<TransactionTypes> = {
  keyType: 1,
  lookup: {
    since: 1,
    operation: "Describe",
    resource: (name) => ({ type: "TransactionalId", name }),
    denial: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
  },
  topic: TRANSACTIONS_TOPIC,
  fold: transactionsFold,
  driver: (services) => new MarkerDriver(services),
  settings: transactionSettings,
};

/** The share coordinators, whose keys name share partitions. Only brokers use them. */
export const SHARE_STATE: CoordinatorKind<ShareTypes> = {
  keyType: 2,
  lookup: {
    since: 6,
    operation: "ClusterAction",
    resource: () => CLUSTER,
    denial: "CLUSTER_AUTHORIZATION_FAILED",
    normalize: (key) => shareKeyOf(parseShareKey(key)),
  },
  topic: SHARE_STATE_TOPIC,
  fold: shareFold,
  driver: () => shareDriver,
  settings: shareStateSettings,
};

export const COORDINATOR_KINDS: readonly CoordinatorKind[] = [GROUPS, TRANSACTIONS, SHARE_STATE];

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
      share: shareGroupSettings(config),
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

function shareStateSettings(config: ResolvedConfig): CoordinatorSettings<ShareCoordinatorSettings> {
  const coldSnapshotMs = config.value("share.coordinator.cold.partition.snapshot.interval.ms");
  return {
    lingerMs: config.value("share.coordinator.append.linger.ms"),
    commitTimeoutMs: config.value("share.coordinator.write.timeout.ms"),
    loadBytes: config.value("share.coordinator.load.buffer.size"),
    codec: config.value("share.coordinator.state.topic.compression.codec"),
    choresMs: coldSnapshotMs,
    decisions: {
      updatesPerSnapshot: config.value("share.coordinator.snapshot.update.records.per.snapshot"),
      coldSnapshotMs,
      pruneMs: config.value("share.coordinator.state.topic.prune.interval.ms"),
    },
  };
}
