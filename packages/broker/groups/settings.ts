// The configuration that group decisions follow: the broker's, and what a group overrides.

import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import type { OverridableSetting, ResolvedConfig } from "@odradek/metadata/configs/mod";
import { assignorName } from "./assignors/mod.ts";
import { type EpochGroupSettings, epochGroupSettings } from "./epochs/settings.ts";
import type { ShareGroupSettings } from "./share/settings.ts";
import type { StreamsGroupSettings } from "./streams/settings.ts";

export interface GroupSettings {
  readonly initialRebalanceDelayMs: number;
  /** The maximum number of members in a classic group. */
  readonly membersMax: number;
  /** The maximum number of characters in the metadata of an offset. */
  readonly metadataLengthMax: number;
  /** How long an unused offset is kept. */
  readonly retentionMs: number;
  /** How long it is kept while its next record is retained. */
  readonly retentionMsMax: number;
  /** The broker's limit for a batch, into which the records of a decision must fit. */
  readonly batchBytesMax: number;
  readonly consumer: ConsumerGroupSettings;
  readonly share: ShareGroupSettings;
  readonly streams: StreamsGroupSettings;
}

export interface ConsumerGroupSettings extends EpochGroupSettings {
  /** Never empty; the first is the default. */
  readonly assignors: readonly string[];
  /** Whether a classic group with members may become a consumer group. */
  readonly mayUpgrade: boolean;
  readonly mayDowngrade: boolean;
  /** The longest time for which the topics of a regular expression are not matched again. */
  readonly patternRefreshMs: number;
}

export function consumerGroupSettings(config: ResolvedConfig): ConsumerGroupSettings {
  const policy = config.value("group.consumer.migration.policy").toLowerCase();
  return {
    ...epochGroupSettings("consumer", config),
    assignors: enabledAssignors(config),
    mayUpgrade: policy === "bidirectional" || policy === "upgrade",
    mayDowngrade: policy === "bidirectional" || policy === "downgrade",
    patternRefreshMs: config.value("group.consumer.regex.refresh.interval.ms"),
  };
}

/** The configured assignors that this broker has, or `uniform` if it has none of them. */
export function enabledAssignors(config: ResolvedConfig): string[] {
  const known = config.value("group.consumer.assignors").flatMap((one) => assignorName(one) ?? []);
  return known.length > 0 ? known : ["uniform"];
}

/** The configs that are set for a group, by name. */
export function groupOverrides(
  image: ClusterImage,
  groupId: string,
): ReadonlyMap<string, string> | undefined {
  return image.configs.get(configKey(CONFIG_RESOURCE.group, groupId));
}

/** A group's own value, limited to the broker's current range, or else the broker's value. */
export function groupSetting(
  image: ClusterImage,
  groupId: string,
  { name, inherited, min, max }: OverridableSetting,
): number {
  const own = Number(groupOverrides(image, groupId)?.get(name));
  return Number.isNaN(own) ? inherited : Math.min(Math.max(own, min), max);
}
