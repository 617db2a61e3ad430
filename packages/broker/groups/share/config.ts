// The configuration of one share group, as the leaders of its partitions apply it: the group's own
// values within the broker's limits, and the broker's values for the rest.

import type { ClusterImage } from "@odradek/metadata";
import {
  GROUP_CONFIGS,
  type GroupConfigName,
  overridableSetting,
  parseConfig,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";
import { groupOverrides, groupSetting } from "../settings.ts";

/** Where a share partition without a start offset begins. */
export type ShareOffsetReset =
  | { readonly strategy: "latest" | "earliest" }
  | { readonly strategy: "by_duration"; readonly durationMs: number };

export interface DeadLetterConfig {
  readonly topic: string;
  /** Whether a dead letter has the key and value of the original record. */
  readonly copiesRecord: boolean;
  /** The prefix that the broker requires of the topic name; empty: no restriction. */
  readonly requiredPrefix: string;
  /** Whether the broker creates the topic if it does not exist. */
  readonly createsTopic: boolean;
}

export interface ShareGroupConfig {
  readonly lockDurationMs: number;
  readonly deliveryCountLimit: number;
  /** The size of a partition's in-flight window, in unfinished records. */
  readonly maxRecordLocks: number;
  readonly offsetReset: ShareOffsetReset;
  readonly isReadCommitted: boolean;
  readonly isRenewEnabled: boolean;
  /** Undefined: the group has no dead-letter topic. Not checked against `share.version`. */
  readonly deadLetters: DeadLetterConfig | undefined;
  /** The delay before the second delivery, which doubles for each further one; 0: none. */
  readonly backoffMs: number;
  /** The longest delay between two deliveries; at least `backoffMs`. */
  readonly backoffMaxMs: number;
  /** Whether a record is held back while an earlier one with the same key is not done. */
  readonly isKeyOrdered: boolean;
}

/** By broker configuration and group overrides, which are both immutable. */
const cache = new WeakMap<ResolvedConfig, WeakMap<object, ShareGroupConfig>>();

/** Cheap enough to call per request: the result is the same object until a value changes. */
export function shareGroupConfig(
  config: ResolvedConfig,
  image: ClusterImage,
  groupId: string,
): ShareGroupConfig {
  let byOverrides = cache.get(config);
  if (byOverrides === undefined) cache.set(config, (byOverrides = new WeakMap()));
  const key = groupOverrides(image, groupId) ?? config;
  let result = byOverrides.get(key);
  if (result === undefined) byOverrides.set(key, (result = readConfig(config, image, groupId)));
  return result;
}

function readConfig(
  config: ResolvedConfig,
  image: ClusterImage,
  groupId: string,
): ShareGroupConfig {
  const limited = (name: GroupConfigName): number =>
    groupSetting(image, groupId, overridableSetting(name, config));
  const own = (name: GroupConfigName): unknown => {
    const text = groupOverrides(image, groupId)?.get(name);
    const parsed = text === undefined ? undefined : parseConfig(GROUP_CONFIGS[name], text);
    return parsed?.ok === true ? parsed.value : GROUP_CONFIGS[name].default;
  };
  const topic = String(own("errors.deadletterqueue.topic.name"));
  const copiesRecord = own("errors.deadletterqueue.copy.record.enable") === true;
  const requiredPrefix = config.value("errors.deadletterqueue.topic.name.prefix");
  const createsTopic = config.value("errors.deadletterqueue.auto.create.topics.enable");
  const lockDurationMs = limited("share.record.lock.duration.ms");
  const deliveryCountLimit = limited("share.delivery.count.limit");
  const maxRecordLocks = limited("share.partition.max.record.locks");
  const offsetReset = parseOffsetReset(String(own("share.auto.offset.reset")));
  const isReadCommitted = own("share.isolation.level") === "read_committed";
  const isRenewEnabled = own("share.renew.acknowledge.enable") === true;
  const backoffMs = Number(own("odradek.share.delivery.backoff.ms"));
  const backoffMaxMs = Math.max(backoffMs, Number(own("odradek.share.delivery.backoff.max.ms")));
  const isKeyOrdered = own("odradek.share.key.order.enable") === true;
  return {
    lockDurationMs,
    deliveryCountLimit,
    maxRecordLocks,
    offsetReset,
    isReadCommitted,
    isRenewEnabled,
    deadLetters: topic === "" ? undefined : { topic, copiesRecord, requiredPrefix, createsTopic },
    backoffMs,
    backoffMaxMs,
    isKeyOrdered,
  };
}

const UNIT_MS: Readonly<Record<string, number>> = {
  D: 86_400_000,
  H: 3_600_000,
  M: 60_000,
  S: 1000,
};

/** The value has been validated: a strategy, or an ISO 8601 duration of days down to seconds. */
function parseOffsetReset(value: string): ShareOffsetReset {
  if (value === "latest" || value === "earliest") return { strategy: value };
  let durationMs = 0;
  for (const [, amount, unit = ""] of value.toUpperCase().matchAll(/([\d.]+)([DHMS])/g)) {
    durationMs += Number(amount) * (UNIT_MS[unit] ?? 0);
  }
  return { strategy: "by_duration", durationMs: Math.floor(durationMs) };
}
